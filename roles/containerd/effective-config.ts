import { type AnyResource, precondition, type Resource, refused, type Script, sh } from '../../lib/index.ts';
import { memoize } from '../../lib/internal.ts';
import { parseDump, type Setting } from './config.ts';

const settingsIn = memoize(parseDump);

/** What containerd would run with, all imported files and defaults included; undefined = it was not asked. */
type Effective = ReadonlyMap<string, string> | undefined;

/**
 * containerd, asked itself, has all of these settings and has not disabled its CRI plugin. Another file that `config` imports, or
 * its `extra`, may say otherwise, and then somebody must decide. It is not asked while our own file is still to be written, nor
 * where `isKnown` exits 0.
 */
export function effectiveConfig(
  program: string,
  config: Pick<AnyResource, 'id' | 'evidence'>,
  wished: readonly Setting[],
  isKnown: Script = sh`false`,
): Resource<Effective> {
  return precondition('effective', 'containerd config', {
    probe: {
      script: sh`
if ${isKnown}; then exit 0; fi
have=$(sha256sum 2>/dev/null <${config.id})
[ -x ${program} ] && [ "\${have%% *}" = ${config.evidence?.digest ?? ''} ] || exit 0
echo '# of our own file'
${program} config dump 2>/dev/null
exit 0`,
      parse: (out) => (out.length === 0 ? undefined : settingsIn(out.toString('utf8'))),
    },
    refuse(state) {
      const wrong = state === undefined ? [] : differences(state, wished);
      if (wrong.length === 0) return undefined;
      return refused(`containerd's effective configuration is not what Kubernetes needs: ${wrong.join('; ')}`, {
        ran: `${program} config dump`,
        fix: `look at the extra TOML in the vars and at the files that ${config.id} imports`,
      });
    },
  });
}

function differences(state: ReadonlyMap<string, string>, wished: readonly Setting[]): readonly string[] {
  const wrong = wished.flatMap(({ table, key, value }) => {
    const is = state.get(`${table}|${key}`);
    return is === value ? [] : [`${key} is ${is ?? 'not set'}, must be ${value}`];
  });
  const disabled = state.get('|disabled_plugins') ?? '[]';
  return /cri/.test(disabled) ? [...wrong, `disabled_plugins is ${disabled}, must be without cri`] : wrong;
}
