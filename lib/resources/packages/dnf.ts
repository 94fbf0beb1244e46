import { lines, type Script, sh } from '../../script/sh.ts';
import type { CommandResult, Writer } from '../contract.ts';
import { editFile } from '../files/text-edit.ts';
import { withExcludes } from './dnf-excludes.ts';
import { runTools } from './package-tools.ts';
import { defineNewestFirst, meetsPin } from './package-version.ts';
import { type PackageOptions, packageMissing } from './package-wish.ts';

// `all` is what dnf calls every list of excludes, `*` what dnf5 does, which has no --disableexcludes any more. Both would
// else wait for another dnf without end and without a word: `tool` does that.
const defineDnf: Script = sh`
dnf() { command dnf -y --setopt=exit_on_lock=True "$@"; }
all_dnf() { dnf --setopt='disable_excludes=all,*' "$@"; }`;

/** dnf5 ends no line by itself, dnf 4 does: empty lines say nothing. */
const offered = (names: readonly string[]): Script => sh`
offers() {
  rows=$(all_dnf -q repoquery --qf '%{name}|%{evr}\n' -- ${names}) || return
  newest_first "$rows"
}
tool 'dnf repoquery' offers || fail`;

/**
 * One transaction for all. RPM packages start no service by themselves. Names that the operator excluded elsewhere stay
 * so, but an exact version or a hold is our own wish and goes before our own exclude.
 */
const install = (specs: readonly string[], wish: PackageOptions): Script => {
  const own = wish.version !== undefined || wish.hold !== undefined;
  const title = `dnf install ${specs.join(' ')}`;
  return sh`tool ${title} ${own ? 'all_dnf' : 'dnf'} --setopt=install_weak_deps=False install -- ${specs} || fail`;
};

/** `name-version-release` for every name. @throws PackageMissing naming what the repositories have instead */
function specsFor(names: readonly string[], pin: string, found: CommandResult): readonly string[] {
  const rows = found.stdout
    .toString()
    .split('\n')
    .map((row) => row.trim().split('|'));
  return names.map((name) => {
    const versions = rows.flatMap(([of, version]) => (of === name && version !== undefined ? version : []));
    const version = versions.find((each) => meetsPin(each, pin));
    if (version === undefined) throw packageMissing(name, pin, [...new Set(versions)], found.stderr.toString());
    return `${name}-${version}`;
  });
}

/** All names in one transaction. @throws PackageMissing, CommandFailed */
export async function dnfInstall(host: Writer, names: readonly string[], wish: PackageOptions): Promise<void> {
  const specs = wish.version === undefined ? names : await resolve(host, names, wish.version);
  await runTools(host, lines(defineDnf, install(specs, wish)), { what: `dnf install ${specs.join(' ')}` });
}

async function resolve(host: Writer, names: readonly string[], pin: string): Promise<readonly string[]> {
  const options = { what: 'dnf repoquery' };
  const script = lines(defineDnf, defineNewestFirst, offered(names));
  const known = await runTools(host, script, options);
  try {
    return specsFor(names, pin, known);
  } catch {
    // dnf trusts its metadata for two days (dnf.conf(5), metadata_expire): the wanted version may be newer than that.
    const expire = lines(defineDnf, sh`tool 'dnf clean expire-cache' dnf -q clean expire-cache >&2 || fail`);
    return specsFor(names, pin, await runTools(host, lines(expire, script), options));
  }
}

/** Packages that only these needed stay: removing them is nobody's wish. */
export async function dnfRemove(host: Writer, names: readonly string[]): Promise<void> {
  const what = `dnf remove ${names.join(' ')}`;
  const remove = sh`tool ${what} all_dnf --setopt=clean_requirements_on_remove=False remove -- ${names} || fail`;
  await runTools(host, lines(defineDnf, remove), { what });
}

/** `[main]` of dnf.conf excludes the names, or does so no longer; needs no plugin, which a minimal RHEL lacks. */
export async function dnfHold(host: Writer, names: readonly string[], held: boolean): Promise<void> {
  const rpms = sh`tool 'rpm -qa' /usr/bin/rpm -qa --qf '%{NAME}\n' || fail`;
  const installed = held ? [] : (await runTools(host, rpms, { what: 'rpm -qa' })).stdout.toString().trim().split('\n');
  const edit = (before: string): string => withExcludes(before, { names, held, installed });
  await editFile(host, '/etc/dnf/dnf.conf', { edit, create: 0o644 });
}
