import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { runTools } from './package-tools.ts';
import { meetsPin } from './package-version.ts';
import { type PackageOptions, packageMissing } from './package-wish.ts';

/**
 * Everything that apt and dpkg do below this runs without questions, keeps the operator's configuration files, and
 * starts no service that did not run: maintainer scripts reach systemd only through the systemctl
 * that they find on PATH (deb-systemd-invoke, invoke-rc.d), and for them that is this one. It lives on PATH of this
 * transaction alone, so unlike a policy-rc.d it can never outlive the run, and daemon-reload and enable still work.
 */
const surroundings: Script = sh`
export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_SUSPEND=1 UCF_FORCE_CONFFOLD=1
box=/var/lib/konverge/no-start
mkdir -p "$box" && cat >"$box/systemctl" <<'END' && chmod 755 "$box/systemctl" || exit 1
#!/bin/sh
# Used by konverge while it installs packages: what did not run before is not started.
PATH=\${PATH#*no-start:}
for word; do
  case $word in
    start) exit 0;;
    restart) verb=restart;;
  esac
done
if [ "\${verb-}" = restart ]; then
  for word; do
    shift
    if [ "$word" = restart ]; then word=try-restart; fi
    set -- "$@" "$word"
  done
fi
exec systemctl "$@"
END
export PATH="$box:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
apt() {
  apt-get -q -y -o DPkg::Path="$PATH" -o Acquire::Retries=3 \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold --no-install-recommends "$@"
}
finish() { /usr/bin/dpkg --configure -a --force-confdef --force-confold >&2; }`;

/** Defines `refresh`, which is `apt-get update` with these options more; a repository that cannot be read fails it. */
export const defineRefresh: Script = sh`
update() { apt-get -q -o Acquire::Retries=3 -o APT::Update::Error-Mode=any "$@" update >&2; }
refresh() { tool 'apt-get update' update "$@"; }`;

/** Finishes what a killed run left half done; prints what the repositories offer. */
const offered = (names: readonly string[]): Script => sh`
tool 'dpkg --configure -a' finish || fail
${known(names)}`;

const known = (names: readonly string[]): Script => sh`tool 'apt-cache madison' apt-cache madison -- ${names} || fail`;

const install = (specs: readonly string[], options: readonly string[]): Script => {
  const title = `apt-get install ${specs.join(' ')}`;
  return sh`
tool ${title} apt install ${options} --download-only -- ${specs} || refresh
tool ${title} apt install ${options} -- ${specs} || fail`;
};

/** `name | version | source`, the newest first (apt-cache(8), madison). */
export function parseMadison(out: string): ReadonlyMap<string, readonly string[]> {
  const versions = new Map<string, string[]>();
  for (const line of out.split('\n')) {
    const [name, version] = line.split('|').map((cell) => cell.trim());
    if (name === undefined || version === undefined) continue;
    versions.set(name, [...(versions.get(name) ?? []), version]);
  }
  return versions;
}

/** `name=version` for every name, exact. @throws PackageMissing naming what the repositories have instead */
function specsFor(names: readonly string[], wish: PackageOptions, out: string, said = ''): readonly string[] {
  const offers = parseMadison(out);
  return names.map((name) => {
    const versions = offers.get(name) ?? [];
    const pin = wish.version;
    const version = pin === undefined ? versions[0] : versions.find((each) => meetsPin(each, pin));
    if (version === undefined) throw packageMissing(name, pin, versions, said);
    return pin === undefined ? name : `${name}=${version}`;
  });
}

/** All names in one transaction. @throws PackageMissing, CommandFailed */
export async function aptInstall(host: Writer, names: readonly string[], wish: PackageOptions): Promise<void> {
  const specs = await resolve(host, names, wish);
  const options = ['--allow-change-held-packages', ...(wish.allowDowngrade === true ? ['--allow-downgrades'] : [])];
  const what = `apt-get install ${specs.join(' ')}`;
  await runTools(host, lines(surroundings, defineRefresh, install(specs, options)), { what });
}

async function resolve(host: Writer, names: readonly string[], wish: PackageOptions): Promise<readonly string[]> {
  const first = await runTools(host, lines(surroundings, offered(names)), { what: 'apt-cache madison' });
  try {
    return specsFor(names, wish, first.stdout.toString());
  } catch {
    // Not known here may only mean that the lists are old or were never fetched.
    const again = lines(defineRefresh, sh`refresh`, known(names));
    const updated = await runTools(host, again, { what: 'apt-get update' });
    return specsFor(names, wish, updated.stdout.toString(), updated.stderr.toString());
  }
}

export async function aptRemove(host: Writer, names: readonly string[]): Promise<void> {
  const what = `apt-get remove ${names.join(' ')}`;
  const remove = sh`
tool 'dpkg --configure -a' finish || fail
tool ${what} apt remove --allow-change-held-packages -- ${names} || fail`;
  await runTools(host, lines(surroundings, remove), { what });
}

export async function aptHold(host: Writer, names: readonly string[], held: boolean): Promise<void> {
  const verb = held ? 'hold' : 'unhold';
  const what = `apt-mark ${verb} ${names.join(' ')}`;
  await runTools(host, sh`tool ${what} apt-mark ${verb} -- ${names} || fail`, { what });
}
