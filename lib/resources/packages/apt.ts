import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { packageMissing } from './package-errors.ts';
import type { PackageOptions } from './package-manager.ts';
import { runTools } from './package-tools.ts';
import { meetsPin, parseVersions } from './package-version.ts';

/**
 * Makes apt and dpkg non-interactive, keeps the operator's configuration files, and prevents packages from starting
 * stopped services. Maintainer scripts (deb-systemd-invoke, invoke-rc.d) find systemctl on PATH, so a wrapper
 * intercepts `start` while daemon-reload and enable still work. Unlike a policy-rc.d, the wrapper is only on the PATH
 * of this transaction and cannot outlive the run.
 */
const aptEnvironment: Script = sh`
export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_SUSPEND=1 UCF_FORCE_CONFFOLD=1
shim_dir=/var/lib/konverge/no-start
mkdir -p "$shim_dir" && cat >"$shim_dir/systemctl" <<'END' && chmod 755 "$shim_dir/systemctl" || exit 1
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
export PATH="$shim_dir:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
apt() {
  apt-get -q -y -o DPkg::Path="$PATH" -o Acquire::Retries=3 \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold --no-install-recommends "$@"
}
finish() { /usr/bin/dpkg --configure -a --force-confdef --force-confold >&2; }`;

/** Defines `refresh OPTION…`, which runs `apt-get update` and fails if any repository cannot be read. */
export const defineRefresh: Script = sh`
update() { apt-get -q -o Acquire::Retries=3 -o APT::Update::Error-Mode=any "$@" update >&2; }
refresh() { tool 'apt-get update' update "$@"; }`;

const finishInterruptedRun: Script = sh`tool 'dpkg --configure -a' finish || fail`;

const listVersions = (names: readonly string[]): Script =>
  sh`tool 'apt-cache madison' apt-cache madison -- ${names} || fail`;

/**
 * Returns the install argument for each name, `name=version` if pinned. `out` has the `name | version | source` rows of
 * `apt-cache madison`, which lists the newest version first.
 * @throws PackageMissing with the available versions
 */
function buildSpecs(names: readonly string[], pin: string | undefined, out: string, stderr = ''): readonly string[] {
  return names.map((name) => {
    const versions = parseVersions(out, name);
    const version = pin === undefined ? versions[0] : versions.find((candidate) => meetsPin(candidate, pin));
    if (version === undefined) throw packageMissing(name, pin, versions, stderr);
    return pin === undefined ? name : `${name}=${version}`;
  });
}

/** Installs all packages in one transaction. @throws PackageMissing, CommandFailed */
export async function aptInstall(host: Writer, names: readonly string[], desired: PackageOptions): Promise<void> {
  const specs = await resolveSpecs(host, names, desired.version);
  const options = ['--allow-change-held-packages', ...(desired.allowDowngrade === true ? ['--allow-downgrades'] : [])];
  const what = `apt-get install ${specs.join(' ')}`;
  const install = sh`
tool ${what} apt install ${options} --download-only -- ${specs} || refresh
tool ${what} apt install ${options} -- ${specs} || fail`;
  await runTools(host, lines(aptEnvironment, defineRefresh, install), { what });
}

async function resolveSpecs(host: Writer, names: readonly string[], pin?: string): Promise<readonly string[]> {
  const repairAndList = lines(aptEnvironment, finishInterruptedRun, listVersions(names));
  const cached = await runTools(host, repairAndList, { what: 'apt-cache madison' });
  try {
    return buildSpecs(names, pin, cached.stdout.toString());
  } catch {
    // The package lists may be outdated or missing, so update them and retry.
    const refreshAndList = lines(defineRefresh, sh`refresh`, listVersions(names));
    const updated = await runTools(host, refreshAndList, { what: 'apt-get update' });
    return buildSpecs(names, pin, updated.stdout.toString(), updated.stderr.toString());
  }
}

export async function aptRemove(host: Writer, names: readonly string[]): Promise<void> {
  const what = `apt-get remove ${names.join(' ')}`;
  const remove = sh`tool ${what} apt remove --allow-change-held-packages -- ${names} || fail`;
  await runTools(host, lines(aptEnvironment, finishInterruptedRun, remove), { what });
}

export async function aptHold(host: Writer, names: readonly string[], held: boolean): Promise<void> {
  const verb = held ? 'hold' : 'unhold';
  const what = `apt-mark ${verb} ${names.join(' ')}`;
  await runTools(host, sh`tool ${what} apt-mark ${verb} -- ${names} || fail`, { what });
}
