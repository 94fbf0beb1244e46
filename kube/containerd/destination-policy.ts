// containerd 2.3.9 denies some redirects of registries that earlier releases follow. An upgrade pulls its images with the
// old release, so only the pods of a drained node would fail. See docs/operations/upgrade.md.

import { type Context, type Probe, removal, type Script, sh } from '../../lib/index.ts';
import { fault, getAtPath, groupBy, named, refuseFault, stagedPath } from '../../lib/internal.ts';

/** The settings with which containerd only logs a denial. Which one applies depends on its version and configuration. */
const enforcementSettings = [
  ['io.containerd.transfer.v1.local', 'enforce_destination_policy'],
  ['io.containerd.cri.v1.images', 'enforce_local_pull_destination_policy'],
] as const;

/** `config` is a parsed config.toml, or a part of one. */
export const enforcesDestinationPolicy = (config: object): boolean =>
  enforcementSettings.some((path) => getAtPath(config, ['plugins', ...path]) !== false);

/** The result of one download from a registry. */
interface Attempt {
  readonly registry: string;
  readonly succeeded: boolean;
  readonly errors: string;
}

/** An image may have been deleted from its registry, or need credentials that another one does not need. */
const imagesPerRegistry = 3;

const binDir = '/usr/local/bin';

/** Prints `NAME ID` for some images of each registry. An image's ID is the digest of its configuration, a small blob. */
const listImages = sh`timeout 20 ${binDir}/ctr -n k8s.io images ls | awk -v limit=${imagesPerRegistry} '
  $1 ~ /^sha256:/ { id[$3] = $1; next }
  $1 ~ /\// { names[++count] = $1; target[count] = $3 }
  END {
    for (i = 1; i <= count; i++) {
      split(names[i], parts, "/")
      if (!(target[i] in id) || seen[parts[1], target[i]]++) continue
      if (chosen[parts[1]]++ < limit) print names[i], id[target[i]]
    }
  }'`;

/** The policy depends on which requests go through a proxy, so ctr needs the settings of the daemon. */
const useDaemonProxy = sh`unset HTTP_PROXY HTTPS_PROXY NO_PROXY http_proxy https_proxy no_proxy
pid=$(systemctl show --property MainPID --value containerd.service 2>/dev/null)
while IFS= read -r setting; do [ -z "$setting" ] || export "\${setting?}"; done <<EOF
$(tr '\0' '\n' 2>/dev/null <"/proc/$pid/environ" | grep -iE '^(https?|no)_proxy=')
EOF`;

/**
 * ctr applies the policy itself, and `fetch-blob` downloads even what the node already has. It is unpacked next to the
 * installed programs, because other directories may be mounted with noexec.
 */
const attemptDownloads = (archive: Script): Script => sh`[ -f ${archive} ] || exit 0
dir=$(mktemp -d ${binDir}/.konverge-ctr.XXXXXX) || exit 1
${removal}
trap 'remove_tree "$dir"' EXIT
trap 'exit 143' HUP INT TERM
tar -xzof ${archive} -C "$dir" && chmod u+x "$dir/bin/ctr" || exit 1
${useDaemonProxy}
${listImages} | {
  count=0
  while read -r name id; do
    count=$((count + 1))
    {
      errors=$(timeout 20 "$dir/bin/ctr" content fetch-blob --hosts-dir /etc/containerd/certs.d "$name" "$id" 2>&1 >/dev/null </dev/null)
      printf '%s %s %s\n' "\${name%%/*}" $? "$(printf %s "$errors" | tr '\n' '\t')" >"$dir/result.$count"
    } &
  done
  wait
}
cat "$dir"/result.* 2>/dev/null || :`;

const attemptsProbe = (sha256: string): Probe<readonly Attempt[]> => ({
  script: named('registry-redirects', attemptDownloads(stagedPath(sha256))),
  parse: (out) =>
    [...out.toString('utf8').matchAll(/^(\S+) (\d+) (.*)$/gm)].map(([, registry = '', code, errors = '']) => ({
      registry,
      succeeded: code === '0',
      errors,
    })),
});

/** A denied mirror does no harm if the next one has the image. */
const findDenial = ({ succeeded, errors }: Attempt): string | undefined =>
  succeeded ? undefined : /callscreen: (blocked .*? not permitted)/.exec(errors)?.[1];

const needsCredentials = ({ errors }: Attempt): boolean =>
  /\b40[13] (?:Unauthorized|Forbidden)|authorization failed/.test(errors);

const manual = 'see "Redirects of registries" in node_modules/konverge/docs/operations/upgrade.md';

interface StagedRelease {
  readonly version: string;
  /** The checksum of the archive that `stageDownloads` has put on the host. */
  readonly sha256: string;
}

/**
 * Asks the registries of the node's images for one blob, with the staged release of containerd.
 * @throws Refused if that release denies a redirect. A registry that fails for another reason does not stop the upgrade.
 */
export async function checkRegistryRedirects(
  { read, note }: Pick<Context, 'read' | 'note'>,
  { version, sha256 }: StagedRelease,
): Promise<void> {
  const byRegistry = [...groupBy(await read(attemptsProbe(sha256)), ({ registry }) => registry)];

  const denials = byRegistry.flatMap(([registry, attempts]) => {
    const [denial] = attempts.flatMap((attempt) => findDenial(attempt) ?? []);
    return denial === undefined ? [] : [`${registry} (${denial})`];
  });
  if (denials.length > 0) {
    const message = `containerd ${version} would deny pulls from ${denials.join(', ')}`;
    const keys = enforcementSettings.map(([, key]) => key).join(' and ');
    const fix = `correct the registry's redirect, or set ${keys} to false in containerd.extra; ${manual}`;
    const error = refuseFault(fault('registry-redirect', { message, fix }));
    if (error !== undefined) throw error;
  }

  const unchecked = byRegistry
    .filter(([, attempts]) => attempts.some(needsCredentials) && !attempts.some(({ succeeded }) => succeeded))
    .map(([registry]) => registry);
  if (unchecked.length === 0) return;
  note(
    `not checked without credentials: whether containerd ${version} can pull from ${unchecked.join(', ')}; ${manual}`,
  );
}
