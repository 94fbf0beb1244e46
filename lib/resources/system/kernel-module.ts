import { badInput, commandFailed, type KonvergeError, refused } from '../../core/errors.ts';
import { type Fault, fault } from '../../core/faults.ts';
import { kernelModuleName } from '../../schema/fields.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { file } from '../files/file.ts';
import { rootFile } from '../files/ownership.ts';
import type { FileState } from '../files/path-probe.ts';
import { applyFile, probeWithFile } from '../files/with-file.ts';
import { withFindings } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { nonEmptyLines } from '../parse.ts';
import { fileSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';

export interface KernelModuleOptions {
  /** Also loads the modules at boot, through /etc/modules-load.d/PERSIST.conf (modules-load.d(5)). */
  readonly persist?: string;
}

export interface KernelModuleState {
  /** `absent` if `persist` is not set. */
  readonly file: FileState;
  /** The modules that are neither loaded nor built in. */
  readonly missing: readonly string[];
  /** The modprobe.d(5) lines that block a module, such as `/etc/modprobe.d/cis.conf:install overlay /bin/false`. */
  readonly blockingRules: readonly string[];
}

/**
 * Loads kernel modules unless they are built in and, with `persist`, also loads them at boot. The resource owns the
 * whole file, so two resources must not share a `persist` name. The id is the list of names.
 * @throws BadInput for an invalid name; Refused if the host's modprobe configuration blocks a module
 * @example
 * ```ts
 * await ensure(kernelModule(['overlay', 'br_netfilter'], { persist: 'containers' }));
 * ```
 */
export function kernelModule(
  names: string | readonly string[],
  { persist }: KernelModuleOptions = {},
): Resource<KernelModuleState> {
  const modules = typeof names === 'string' ? [names] : names;
  const invalid = [...modules, persist ?? 'none'].find((name) => !kernelModuleName.safeParse(name).success);
  if (invalid !== undefined)
    throw badInput(`${invalid} is not a valid kernel module name`, { fix: 'use a name such as br_netfilter' });
  const content = modules.map((name) => `${name}\n`).join('');
  const bootFile =
    persist === undefined ? undefined : file(`/etc/modules-load.d/${persist}.conf`, { ...rootFile, content });
  const script = lines(findMissingScript(modules), findBlockingRulesScript(modules, persist !== undefined));
  return {
    ...kindWithTraits('kernelModule', { subjects: bootFile ? [fileSubject(bootFile.id)] : [] }),
    id: modules.join(' '),
    needsRoot: onlyRootCan('load kernel modules'),
    probe: bootFile
      ? withFindings(probeWithFile(bootFile, script, parseState), printModprobeRules(modules), (rules) =>
          describeBootRules(modules, rules),
        )
      : { script, parse: (out) => parseState({ type: 'absent' }, nonEmptyLines(out.toString())) },
    diff: (state, prior) => [
      ...state.missing.map((name) => ({ path: `load ${name}` })),
      ...(bootFile?.diff(state.file, prior) ?? []),
    ],
    refuse: ({ blockingRules: [rule] }) => (rule === undefined ? undefined : blockedModuleError(rule)),
    async apply(host, state, prior) {
      await loadModules(host, state.missing);
      await applyFile(host, bootFile, state.file, prior);
    },
    evidence: bootFile?.evidence ?? evidenceOf(modules),
  };
}

const parseState = (bootFile: FileState, rows: readonly string[]): KernelModuleState => ({
  file: bootFile,
  missing: rows.filter((row) => !row.includes(':')),
  blockingRules: rows.filter((row) => row.includes(':')),
});

/**
 * Fallback checks for a module. A built-in module without parameters has no /sys/module directory, and a container has
 * no /lib/modules to look it up in.
 */
const fallbackChecks: Readonly<Record<string, Script>> = {
  br_netfilter: sh`[ -e /proc/sys/net/bridge/bridge-nf-call-iptables ]`,
  overlay: sh`grep -qw overlay /proc/filesystems`,
  nf_conntrack: sh`[ -e /proc/sys/net/netfilter/nf_conntrack_max ]`,
  ip_vs: sh`[ -e /proc/net/ip_vs ]`,
  nf_tables: sh`grep -qsw nft_do_chain /proc/kallsyms`,
};

/** Prints the names of missing modules and sets $modules. */
function findMissingScript(names: readonly string[]): Script {
  const checks = names.map((name) => {
    const id = name.replaceAll('-', '_');
    // File names may use `-` or `_`. modules.builtin(5) has lines such as kernel/net/bridge/br_netfilter.ko.
    const builtInPattern = `/${name.replaceAll(/[-_]/g, '[-_]')}\\.ko`;
    return sh`[ -d /sys/module/${id} ] || grep -qs -- ${builtInPattern} "$modules/modules.builtin" ||
${fallbackChecks[id] ?? sh`false`} || echo ${name}`;
  });
  return lines(sh`modules=/lib/modules/$(uname -r)`, ...checks);
}

/**
 * Prints the modprobe.d(5) lines that block the modules, as `FILE:LINE`. Requires $modules. A blacklist entry does not
 * affect modprobe, but systemd honors it at boot. In a container (no /lib/modules), the files of the container host
 * apply and cannot be read. A file in an earlier directory overrides one with the same name in later ones.
 */
function findBlockingRulesScript(names: readonly string[], atBoot: boolean): Script {
  const blank = '[[:blank:]]';
  const checks = names.flatMap((name) => {
    const namePattern = name.replaceAll(/[-_]/g, '[-_]');
    const install = `^${blank}*install${blank}${blank}*${namePattern}${blank}${blank}*\\(/usr\\)*\\(/bin/\\)*\\(false\\|true\\|:\\)`;
    return ['-e', install, ...(atBoot ? ['-e', `^${blank}*blacklist${blank}${blank}*${namePattern}${blank}*$`] : [])];
  });
  return sh`
if [ -d "$modules" ]; then
  files= seen=/
  for file in /etc/modprobe.d/*.conf /run/modprobe.d/*.conf /usr/local/lib/modprobe.d/*.conf /usr/lib/modprobe.d/*.conf; do
    case $seen in */"\${file##*/}"/*) continue;; esac
    files="$files $file" seen="$seen\${file##*/}/"
  done
  grep -Hs ${checks} $files
fi
exit 0`;
}

/**
 * Prints the built-in modules, which no rule affects. Then it prints modprobe's own view of its configuration, which
 * includes the kernel's command line, without the long indexes.
 */
const printModprobeRules = (names: readonly string[]): Script => sh`[ -d "/lib/modules/$(uname -r)" ] || exit
grep -ow ${names.flatMap((name) => ['-e', `${name.replaceAll(/[-_]/g, '[-_]')}\\.ko`])} "/lib/modules/$(uname -r)/modules.builtin"
modprobe -c | sed -n -e '/^# End of configuration/q' -e '/^blacklist /p' -e '/^install /p'`;

/** An `install` command usually loads the module itself, with modprobe or insmod. */
function describeBootRules(modules: readonly string[], rules: readonly string[]): readonly Fault[] {
  const toId = (name: string): string => name.replaceAll('-', '_');
  return modules.flatMap((name) => {
    const rule = rules.find((line) => line.split(' ')[1] === toId(name) && !/modprobe|insmod/.test(line));
    if (rule === undefined || rules.some((line) => toId(line) === `${toId(name)}.ko`)) return [];

    return fault('module-not-loaded-at-boot', {
      message: `${name} is not loaded at boot, because of "${rule.trim()}"`,
      fix: "remove that from /etc/modprobe.d, or from the kernel's command line and reboot",
    });
  });
}

function blockedModuleError(rule: string): KonvergeError {
  const path = rule.slice(0, rule.indexOf(':'));
  return refused(`${path} blocks a required kernel module: ${rule.slice(path.length + 1).trim()}`, {
    fix: `remove that line from ${path}; hardening guides often add it, but containers need the module`,
  });
}

async function loadModules(host: Writer, names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  const script = sh`
for name in ${names}; do
  modprobe -- "$name" || exit 1
done`;
  const result = await host.run(script, { okCodes: [0, 1, 127], what: `modprobe ${names.join(' ')}` });
  if (result.code === 0) return;
  throw commandFailed(`cannot load all of the kernel modules ${names.join(', ')}`, {
    command: `modprobe ${names.join(' ')}`,
    ran: script.text.trim(),
    said: result.stderr.toString().trim(),
    fix:
      'in a container, load them on the container host; ' +
      'otherwise install the module package for the running kernel (kernel-modules-extra, linux-image) or reboot into an installed kernel',
    touched: true,
  });
}
