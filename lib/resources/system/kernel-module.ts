import { badInput, commandFailed, type KonvergeError, refused } from '../../core/errors.ts';
import { kernelModuleName } from '../../schema/fields.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Resource, Writer } from '../contract.ts';
import { file } from '../files/file.ts';
import type { FileState } from '../files/file-state.ts';
import { applyFile, evidenceOf, probeWithFile } from '../files/with-file.ts';

export interface KernelModuleOptions {
  /** `k8s`: the names are the lines of /etc/modules-load.d/k8s.conf, modules-load.d(5). Without it they go at reboot. */
  readonly persist?: string;
}

export interface KernelModuleState {
  /** `absent` where no file is wished */
  readonly file: FileState;
  /** neither loaded nor built in */
  readonly missing: readonly string[];
  /** lines of others in modprobe.d(5) that keep one from being loaded: `/etc/modprobe.d/cis.conf:install overlay /bin/false` */
  readonly barred: readonly string[];
}

function checkName(name: string): void {
  if (kernelModuleName.safeParse(name).success) return;
  throw badInput(`not the name of a kernel module: ${name}`, { fix: 'write it as in br_netfilter' });
}

/**
 * Afterwards each module is loaded (or built into the kernel), and is so again after a reboot. The file is wholly
 * owned: two resources must not share a `persist` name. id = the names
 * @throws BadInput on what is not a module's name; Refused where the host's own configuration keeps one from being loaded
 */
export function kernelModule(
  names: string | readonly string[],
  { persist }: KernelModuleOptions = {},
): Resource<KernelModuleState> {
  const all = typeof names === 'string' ? [names] : names;
  for (const name of [...all, persist ?? 'none']) checkName(name);
  const list = persist === undefined ? undefined : listFile(persist, all);
  const more = lines(lookFor(all), lookForBars(all, persist !== undefined));
  const withFile = list && probeWithFile(list, more);
  return {
    kind: 'kernelModule',
    id: all.join(' '),
    probe: {
      script: withFile?.script ?? more,
      parse(out) {
        const both = withFile?.parse(out);
        const said = both?.more ?? linesOf(out);
        return {
          file: both?.file ?? { type: 'absent' },
          missing: said.filter((row) => !row.includes(':')),
          barred: said.filter((row) => row.includes(':')),
        };
      },
    },
    diff: (state, seen) => [
      ...state.missing.map((name) => ({ path: name, from: 'not loaded', to: 'loaded' })),
      ...(list?.diff(state.file, seen) ?? []),
    ],
    refuse: ({ barred: [bar] }) => (bar === undefined ? undefined : barredBy(bar)),
    async apply(host, state, seen) {
      await load(host, state.missing);
      await applyFile(host, list, state.file, seen);
    },
    ...evidenceOf(list ?? {}),
  };
}

const linesOf = (out: Buffer): readonly string[] =>
  out
    .toString()
    .split('\n')
    .filter((line) => line !== '');

const listFile = (persist: string, names: readonly string[]): Resource<FileState> =>
  file(`/etc/modules-load.d/${persist}.conf`, { content: names.map((name) => `${name}\n`).join('') });

/**
 * What else proves that a module is there: a built-in one without parameters has no /sys/module folder, and a container
 * has no /lib/modules to look it up in.
 */
const traces: Readonly<Record<string, Script>> = {
  br_netfilter: sh`[ -e /proc/sys/net/bridge/bridge-nf-call-iptables ]`,
  overlay: sh`grep -qw overlay /proc/filesystems`,
  nf_conntrack: sh`[ -e /proc/sys/net/netfilter/nf_conntrack_max ]`,
  ip_vs: sh`[ -e /proc/net/ip_vs ]`,
};

/** Prints the names of those that are missing, and sets $modules. */
function lookFor(names: readonly string[]): Script {
  const each = names.map((name) => {
    const id = name.replaceAll('-', '_');
    // Files are named with either sign: modules.builtin(5) lists kernel/net/bridge/br_netfilter.ko
    const built = `/${name.replaceAll(/[-_]/g, '[-_]')}\\.ko`;
    return sh`[ -d /sys/module/${id} ] || grep -qs -- ${built} "$modules/modules.builtin" ||
${traces[id] ?? sh`false`} || echo ${name}`;
  });
  return lines(sh`modules=/lib/modules/$(uname -r)`, ...each);
}

/**
 * Prints what modprobe.d(5) says against them, `FILE:LINE`; needs $modules. A blacklist is nothing to modprobe, but to systemd at boot. In a container
 * (no /lib/modules) the machine's own files count, which are not to be seen. A file of an earlier folder stands for those of
 * the same name in later ones.
 */
function lookForBars(names: readonly string[], atBoot: boolean): Script {
  const blank = '[[:blank:]]';
  const each = names.flatMap((name) => {
    const spelt = name.replaceAll(/[-_]/g, '[-_]');
    const install = `^${blank}*install${blank}${blank}*${spelt}${blank}${blank}*\\(/usr\\)*\\(/bin/\\)*\\(false\\|true\\|:\\)`;
    return ['-e', install, ...(atBoot ? ['-e', `^${blank}*blacklist${blank}${blank}*${spelt}${blank}*$`] : [])];
  });
  return sh`
if [ -d "$modules" ]; then
  files= seen=/
  for file in /etc/modprobe.d/*.conf /run/modprobe.d/*.conf /usr/local/lib/modprobe.d/*.conf /usr/lib/modprobe.d/*.conf; do
    case $seen in */"\${file##*/}"/*) continue;; esac
    files="$files $file" seen="$seen\${file##*/}/"
  done
  grep -Hs ${each} $files
fi
exit 0`;
}

function barredBy(bar: string): KonvergeError {
  const path = bar.slice(0, bar.indexOf(':'));
  return refused(`${path} keeps a kernel module from being loaded: ${bar.slice(path.length + 1).trim()}`, {
    fix: `take that line out of ${path} (guides to hardening put it there); containers need the module`,
  });
}

async function load(host: Writer, names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  const script = sh`
for name in ${names}; do
  modprobe -- "$name" || exit 1
done`;
  const result = await host.run(script, { okCodes: [0, 1, 127], what: `modprobe ${names.join(' ')}` });
  if (result.code === 0) return;
  throw commandFailed(`the kernel modules ${names.join(', ')} cannot all be loaded`, {
    command: `modprobe ${names.join(' ')}`,
    ran: script.text.trim(),
    said: result.stderr.toString().trim(),
    fix:
      'in a container: load them on the machine that it runs on; ' +
      'else install what holds them for the running kernel (kernel-modules-extra, linux-image) or reboot into an installed kernel',
    touched: true,
  });
}
