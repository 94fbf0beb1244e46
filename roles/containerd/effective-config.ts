import { parseDump, type Setting } from '../../kube/containerd/config.ts';
import { type AnyResource, precondition, type Resource, refused, type Script, sh } from '../../lib/index.ts';
import { memoize } from '../../lib/internal.ts';

const parseDumpCached = memoize(parseDump);

/** containerd's effective settings, including imports and defaults, or undefined if the check was skipped. */
type EffectiveSettings = ReadonlyMap<string, string> | undefined;

/**
 * Requires `containerd config dump` to show these settings and an enabled CRI plugin. An imported file or `extra` can
 * override them, which only the operator can resolve. The check is skipped until `config` has been written, and if
 * `isVerified` exits 0.
 */
export function effectiveConfig(
  binary: string,
  config: Pick<AnyResource, 'id' | 'evidence'>,
  required: readonly Setting[],
  isVerified: Script = sh`false`,
): Resource<EffectiveSettings> {
  return precondition('effective', 'containerd config', {
    probe: {
      script: sh`
if ${isVerified}; then exit 0; fi
checksum=$(sha256sum 2>/dev/null <${config.id})
[ -x ${binary} ] && [ "\${checksum%% *}" = ${config.evidence?.digest ?? ''} ] || exit 0
echo '# effective configuration'
${binary} config dump 2>/dev/null
exit 0`,
      parse: (out) => (out.length === 0 ? undefined : parseDumpCached(out.toString('utf8'))),
    },
    refuse(state) {
      const mismatches = state === undefined ? [] : findMismatches(state, required);
      if (mismatches.length === 0) return undefined;
      return refused(
        `containerd's effective configuration does not meet the requirements of Kubernetes: ${mismatches.join('; ')}`,
        { ran: `${binary} config dump`, fix: `check containerd.extra and the files that ${config.id} imports` },
      );
    },
  });
}

function findMismatches(state: ReadonlyMap<string, string>, required: readonly Setting[]): readonly string[] {
  const mismatches = required.flatMap(({ table, key, value }) => {
    const actual = state.get(`${table}|${key}`);
    return actual === value ? [] : [`${key} is ${actual ?? 'not set'}, must be ${value}`];
  });
  mismatches.push(...findUndefinedRuntime(state));
  const disabled = state.get('|disabled_plugins') ?? '[]';
  return /cri/.test(disabled) ? [...mismatches, `disabled_plugins is ${disabled}, must not include cri`] : mismatches;
}

/** The CRI plugin does not start if its default runtime is not defined, for example because an import is missing. */
function findUndefinedRuntime(state: ReadonlyMap<string, string>): readonly string[] {
  return [...state].flatMap(([setting, name]) => {
    const [table, key] = setting.split('|');
    if (key !== 'default_runtime_name') return [];
    const isDefined = [name, `"${name}"`].some((part) => state.has(`${table}.runtimes.${part}|runtime_type`));
    return isDefined ? [] : [`the default runtime ${name} is not defined`];
  });
}
