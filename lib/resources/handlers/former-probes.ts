// Hosts have handler state under the text that a probe had in an earlier release, which this file restores. A test
// compares the results with the keys of the real releases: if it fails after you change a probe, add a rewrite here.

import { type Script, sh } from '../../script/sh.ts';
import type { AnyResource, Probe } from '../contract.ts';
import { defineQuietRetry } from '../transfers/retry.ts';
import { formerInspectPath, formerSafePath, restoreApiReader, restoreRolloutCheck } from './former-scripts.ts';

/** The releases that knew a resource only by the text of its probe. */
export const formerReleases = ['0.12.0', '0.11.0', '0.6.1'] as const;

export type FormerRelease = (typeof formerReleases)[number];

/** Returns the key that a resource had in the same release. */
type KeyOf = (resource: AnyResource) => string;

/** Builds the probe of a handler, which names the stamps of other resources. */
type HandlerProbe = (release: FormerRelease, keyOf: KeyOf) => Script;

const handlerProbes = new WeakMap<Script, HandlerProbe>();

export function withFormerProbe<State>(former: HandlerProbe, probe: Probe<State>): Probe<State> {
  handlerProbes.set(probe.script, former);
  return probe;
}

/** Returns what identifies a probe. Retries do not change what it reads, so its downloads count without them. */
export function probeText({ key, script }: Probe<unknown>): string {
  const text = key ?? script.text;
  if (!text.includes('begin_transfer')) return text;
  return text
    .replaceAll(`${defineQuietRetry().text}\n`, '')
    .replaceAll(/retry buffer_output wget_attempt (.+?) -T 10/g, 'wget_url $1 -q -T 10 -t 1')
    .replaceAll(/retry_update (-c \S+) 2>/g, 'apt-get $1 -q -o APT::Update::Error-Mode=any update >')
    .replaceAll(/retry (?:buffer_output )?(?=curl_url |dnf )/g, '');
}

/** Returns what identified a probe in that release. It also works for a script that includes those of built-in probes. */
export function formerProbeText(probe: Probe<unknown>, release: FormerRelease, keyOf: KeyOf): string {
  const handlerProbe = handlerProbes.get(probe.script);
  if (handlerProbe !== undefined) return handlerProbe(release, keyOf).text;
  return formerReleases
    .slice(0, formerReleases.indexOf(release) + 1)
    .flatMap((step) => rewrites[step])
    .reduce((text, [pattern, restore]) => text.replaceAll(pattern, restore), probeText(probe));
}

type Rewrite = readonly [pattern: RegExp, restore: (match: string, ...groups: string[]) => string];

const escapedQuote = `'\\''`;

/** A check that runs as another user is in single quotes, which escapes those that it contains. */
const quoteLike = (match: string, { text }: Script): string =>
  match.includes(escapedQuote) ? text.replaceAll("'", escapedQuote) : text;

/** Each list turns the text of the release before it in `formerReleases`, or today's, into that of its own release. */
const rewrites: Readonly<Record<FormerRelease, readonly Rewrite[]>> = {
  '0.12.0': [
    [/^git for-each-ref --format="kept .*\n/gm, () => ''],
    [/enter_dir\(\) \{\n[^]*?\nmake_dir\(\) \(.*?; fi\)/g, (match) => quoteLike(match, formerSafePath)],
    [/^inspect_path\(\) \{\n[^]*? max_diff_bytes=\d+/gm, (match) => quoteLike(match, formerInspectPath)],
    [
      /^check_rollouts\(\) \{\n[^]*?\ncheck_rollouts "\$rows" "\$down" (\S+) (.*)/gm,
      (_, namespace, workloads) => restoreRolloutCheck(namespace, workloads),
    ],
    [
      /^api_read\(\) \(\n[^]*?\nrun_kubectl\(\) \{ (.*) "\$@"; \}\nif read_credentials .*; then server=(.*); else server=; fi/gm,
      (_, kubectl, server) => restoreApiReader(kubectl, server),
    ],
  ],
  '0.11.0': [
    [/case \$\(ls -ldL "\$p"\) in\n {2}\?{10}\+\*\) echo acl ;;\n.*\nesac/g, () => ''],
    [/"\$\{KONVERGE_USER_STATE:-\/var\/lib\/konverge\}"(?=\/archives\/)/g, () => '/var/lib/konverge'],
    [
      /^receipt="\$\{KONVERGE_USER_STATE:-\/var\/lib\/konverge\}"(\/unarchive\/\w+)$/gm,
      (_, path) =>
        `if [ -O / ]; then receipt=/var/lib/konverge${path}; else receipt=$HOME/.local/state/konverge${path}; fi`,
    ],
  ],
  '0.6.1': [
    [
      /\nif \/usr\/bin\/find \. -maxdepth 0 .*; then \/usr\/bin\/find (\S+) -ignore_readdir_race (.*) (-printf .*)\nelse find [^]*? \{\} \+; fi/g,
      (_, start, depths, format) =>
        start === '.'
          ? `/usr/bin/find . -ignore_readdir_race ${depths === '-mindepth 1' ? `${depths} ` : depths} ${format}`
          : `/usr/bin/find ${start} ${depths} ${format}`,
    ],
    [
      /if command -v getent >\/dev\/null; then getent (\w+) (.*)( \|\| \[ \$\? -eq 2 \] \|\| exit)\nelse [^]*?\ndone \|\| exit; fi/g,
      (_, database, keys, orExit) => `getent ${database} -- ${keys}${keys.startsWith('$(') ? '' : orExit}`,
    ],
    [/echo symlink; exec readlink "\$p"; fi/g, () => 'echo symlink; readlink "$p"; exit; fi'],
    [
      /^printf '\\036%s\\n' source\n[^]*?\nprintf '\\036%s\\n' missing\n\{\n {2}read -r head$/gm,
      () => formerUnarchiveSections.text,
    ],
    [/^# probe [\w-]+\n/gm, () => ''],
    [/^with_curl\(\) \{\n[^]*?\n {2}read_paths limit=500 "\$@"\n\)/gm, () => formerApiReader.text],
  ],
};

const formerUnarchiveSections = sh`printf '#source\n%s\n' "$sum"
[ -f "$receipt" ] || exit 0
[ ! -e ./.konverge.staging ] || printf '#leftovers\nyes\n'
{
  read -r head; printf '#receipt\n%s\n#missing\n' "$head"`;

const formerApiReader = sh`with_curl() {
  accept=$1; shift
  for path; do printf 'url = "%s/%s"\n' "\${server%/}" "\${path#/}"; done |
    curl -q -gs -K - -A konverge -H "Accept: $accept" --noproxy '*' --fail-early -w '\n#%{http_code} %{url_effective}\n' \
      --connect-timeout $((3 * \${KONVERGE_PATIENCE:-1})) --max-time $((20 * \${KONVERGE_PATIENCE:-1})) \
      --cacert /dev/fd/4 --cert /dev/fd/5 --key /dev/fd/6 4<<CA 5<<CERT 6<<KEY
$ca
CA
$cert
CERT
$key
KEY
}
with_kubectl() {
  command -v kubectl >/dev/null || { echo '#problem kubectl is not installed'; return 1; }
  for path; do
    { error=$(kubectl --kubeconfig "$kubeconfig" --cache-dir /proc/konverge --request-timeout $((15 * \${KONVERGE_PATIENCE:-1}))s get --raw "$path" 2>&1 >&3); } 3>&1 && error=none
    case $error in
      none) status=200 ;;
      *'(NotFound)'*) status=404 ;;
      *'Error from server'*) status=500; printf '%s\n' "$error" | tail -n 1 ;;
      *) printf '\n#problem %s\n' "$(printf '%s\n' "$error" | tail -n 1)"; return 1 ;;
    esac
    printf '\n#%s %s\n' "$status" "$path"
  done
}
if read_credentials 2>/dev/null; then server=$server; else server=; fi
api_read() {
  if [ -n "$server" ] && with_curl "$@" 2>/dev/null; then return; fi
  shift
  printf '\n#kubectl\n'
  with_kubectl "$@"
}`;

const stampPath = (key: string): string => `/var/lib/konverge/changes/${key}`;

export const formerOnChangeProbe =
  (watched: readonly AnyResource[], recordPath: (key: string) => string): HandlerProbe =>
  (_, keyOf) =>
    sh`for path in ${watched.map(keyOf).flatMap((key) => [stampPath(key), recordPath(key)])}; do
  value=
  if [ -f "$path" ]; then read -r value <"$path"; fi
  echo "$value"
done`;

interface FormerService {
  readonly unit: string;
  readonly user: string | undefined;
  readonly dependencies: readonly {
    readonly resource: AnyResource;
    readonly files: { readonly paths: readonly string[] } | undefined;
  }[];
  readonly backupDirs: readonly string[];
}

export const formerServiceProbe =
  ({ unit, user, dependencies, backupDirs }: FormerService): HandlerProbe =>
  (release, keyOf) => {
    const record = `/var/lib/konverge/units/${unit}${user === undefined ? '' : `=${user}`}`;
    const paths = dependencies.flatMap(({ resource, files }) =>
      release === '0.6.1' && files !== undefined ? files.paths : [...(files?.paths ?? []), stampPath(keyOf(resource))],
    );
    return sh`${user === undefined ? sh`` : formerUserManager(user)}
export TZ=UTC
systemctl show --timestamp=us+utc -p Id,LoadState,ActiveState,SubState,UnitFileState,SourcePath,WantedBy,RequiredBy,InvocationID,ExecMainStartTimestamp,InactiveExitTimestamp -- ${unit} || exit
for path in ${record}; do
  record= loaded=
  if [ -f "$path" ]; then { IFS= read -r record; IFS= read -r loaded; } <"$path" || :; fi 2>/dev/null
  printf 'record=%s %s\n' "$record" "$loaded"
done
stat -c 'at %n=%y' ${[...new Set([record, ...paths, ...backupDirs])]} 2>/dev/null
exit 0`;
  };

const formerUserManager = (user: string): Script => sh`
uid=$(id -u -- ${user} 2>/dev/null) gid=$(id -g -- ${user} 2>/dev/null)
systemctl() {
  env -i PATH="$PATH" TZ=UTC LC_ALL=C HOME="$(getent passwd "$uid" | cut -d : -f 6)" XDG_RUNTIME_DIR="/run/user/$uid" \
    /usr/bin/setpriv --reuid "$uid" --regid "$gid" --init-groups systemctl --user "$@"
}
journalctl() { command journalctl "_UID=$uid" -n 20 --no-pager; }
[ -e ${`/var/lib/systemd/linger/${user}`} ] && [ -S "/run/user/$uid/systemd/private" ] || { echo LoadState=no-manager; exit 0; }
`;
