import { commandFailed } from '../core/errors.ts';
import type { Change, Resource, Writer } from '../resources/contract.ts';
import { atomicWrite } from '../resources/files/atomic-write.ts';
import { absolutePath } from '../resources/files/paths.ts';
import { type Script, sh } from '../script/sh.ts';
import { deprecated } from './deprecation.ts';
import { type FstabEntry, withMount } from './fstab.ts';

export interface MountPointOptions {
  /** as in fstab(5): `/dev/sdb1`, `UUID=…`, `tmpfs` */
  readonly source: string;
  readonly fstype: string;
  /** default `defaults` */
  readonly options?: string;
}

export interface MountPointState {
  readonly fstab: string;
  /** what is mounted at the very path, the topmost; undefined = nothing */
  readonly mounted:
    | { readonly source: string; readonly fstype: string; readonly options: readonly string[] }
    | undefined;
  /** the device behind `UUID=…`, `LABEL=…` or a link; the source itself where there is no such thing */
  readonly device: string;
}

/**
 * Makes this the only fstab entry for the path, creates the directory and mounts it.
 * @deprecated Use `line` for /etc/fstab and `command` to mount.
 */
export function mountPoint(
  path: string,
  { source, fstype, options = 'defaults' }: MountPointOptions,
): Resource<MountPointState> {
  deprecated('mountPoint()', 'use line() for /etc/fstab and command() to mount');
  const desired: FstabEntry = { source, target: absolutePath('mountPoint', path), fstype, options };
  return {
    kind: 'mountPoint',
    id: path,
    probe: { script: probeScript(desired), parse: (out) => parseMount(out.toString()) },
    diff: (state) => mountChanges(desired, state),
    apply: (host, state) => mount(host, desired, mountChanges(desired, state), state),
  };
}

const tags: Readonly<Record<string, string>> = {
  UUID: 'by-uuid',
  LABEL: 'by-label',
  PARTUUID: 'by-partuuid',
  PARTLABEL: 'by-partlabel',
};

/** Source of the format: proc(5), /proc/self/mountinfo; the kernel writes blanks as `\040`. */
function probeScript({ source, target }: FstabEntry): Script {
  const [, tag = '', value = ''] = /^([A-Z]+)=(.*)$/.exec(source) ?? [];
  const folder = tags[tag];
  const device = folder === undefined ? source : `/dev/disk/${folder}/${value.replaceAll('"', '')}`;
  const escaped = target.replaceAll(/[ \t\n\\]/g, (each) => `\\${each.charCodeAt(0).toString(8).padStart(3, '0')}`);
  return sh`
case ${device} in /*) readlink -f ${device} 2>/dev/null ;; *) false ;; esac || printf '%s\n' ${device}
found=
want=${escaped}
while read -r _ _ _ _ target options rest; do
  [ "$target" = "$want" ] && found="$options \${rest#*- }"
done </proc/self/mountinfo
printf '%s\n' "$found"
cat /etc/fstab 2>/dev/null
exit 0`;
}

function parseMount(out: string): MountPointState {
  const [device = '', found = '', ...fstab] = out.split('\n');
  const [options = '', fstype = '', source = '', superOptions = ''] = found.split(' ');
  const mounted =
    found === '' ? undefined : { source, fstype, options: [...options.split(','), ...superOptions.split(',')] };
  return { device, mounted, fstab: fstab.join('\n') };
}

/** Options that are seen on a mounted file system under the very name that they are asked for. */
const visible: ReadonlySet<string> = new Set(['ro', 'noexec', 'nosuid', 'nodev', 'noatime']);

function mountChanges(desired: FstabEntry, state: MountPointState): readonly Change[] {
  const changes: Change[] = [];
  const after = withMount(state.fstab, desired);
  if (after !== state.fstab) {
    changes.push({
      path: '/etc/fstab',
      to: `${desired.source} ${desired.options}`,
      text: { before: state.fstab, after },
    });
  }
  const { mounted } = state;
  if (mounted === undefined) changes.push({ path: 'mounted', to: desired.source });
  else if (isOther(desired, state)) changes.push({ path: 'mounted', from: mounted.source, to: desired.source });
  else {
    const lacking = desired.options.split(',').filter((each) => visible.has(each) && !mounted.options.includes(each));
    if (lacking.length > 0) changes.push({ path: 'options', from: mounted.options.join(','), to: lacking.join(',') });
  }
  return changes;
}

// A bind mount shows the device of the folder's file system, which tells nothing.
function isOther({ source, fstype, options }: FstabEntry, { mounted, device }: MountPointState): boolean {
  if (mounted === undefined || options.split(',').some((each) => each === 'bind' || each === 'rbind')) return false;
  const sameType = fstype === 'auto' || mounted.fstype === fstype;
  const isDevice = device.startsWith('/dev/');
  return !sameType || (isDevice && mounted.source !== device && mounted.source !== source);
}

async function mount(
  host: Writer,
  desired: FstabEntry,
  changes: readonly Change[],
  state: MountPointState,
): Promise<void> {
  const paths = new Set(changes.map(({ path }) => path));
  if (paths.has('mounted') && state.mounted !== undefined) {
    throw commandFailed(`${desired.target} is a mount point of ${state.mounted.source} (${state.mounted.fstype})`, {
      fix: `unmount it by hand when nothing of it is needed (umount ${desired.target}), then run again`,
      touched: false,
    });
  }
  if (paths.has('/etc/fstab')) {
    const content = withMount(state.fstab, desired);
    await atomicWrite(host, '/etc/fstab', { content, mode: 0o644, owner: 'root', group: 'root' });
  }
  // systemd would otherwise go on with the mount unit that it made of the old line.
  const script = sh`
if [ -d /run/systemd/system ]; then systemctl daemon-reload || exit; fi
${paths.has('mounted') ? sh`mkdir -p ${desired.target} && mount ${desired.target}` : sh``}
${paths.has('options') ? sh`mount -o ${`remount,${desired.options}`} ${desired.target}` : sh``}`;
  await host.run(script, { what: `mount ${desired.target}` });
}
