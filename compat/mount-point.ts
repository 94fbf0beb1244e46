import { deprecated } from '../lib/core/deprecation.ts';
import { commandFailed } from '../lib/core/errors.ts';
import type { Change, Resource, Writer } from '../lib/resources/contract.ts';
import { atomicWrite } from '../lib/resources/files/atomic-write.ts';
import { absolutePath } from '../lib/resources/files/paths.ts';
import { decodeLossless, encodeLossless } from '../lib/resources/files/text-lines.ts';
import { type Script, sh } from '../lib/script/sh.ts';

export interface MountPointOptions {
  /** The source as in fstab(5): `/dev/sdb1`, `UUID=…` or `tmpfs`. */
  readonly source: string;
  readonly fstype: string;
  /** The mount options. Default: `defaults`. */
  readonly options?: string;
}

export interface MountPointState {
  readonly fstab: string;
  /** The topmost mount at exactly this path, if any. */
  readonly mounted:
    | { readonly source: string; readonly fstype: string; readonly options: readonly string[] }
    | undefined;
  /** The device that `UUID=…`, `LABEL=…` or a symbolic link resolves to; otherwise the source itself. */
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
  deprecated('mountPoint()', 'use mount()');
  const desired: FstabEntry = { source, target: absolutePath('mountPoint', path), fstype, options };
  return {
    kind: 'mountPoint',
    id: path,
    probe: { script: probeScript(desired), parse: (out) => parseMount(decodeLossless(out)) },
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

/** Reads /proc/self/mountinfo, described in proc(5), where the kernel escapes spaces as `\040`. */
function probeScript({ source, target }: FstabEntry): Script {
  const [, tag = '', value = ''] = /^([A-Z]+)=(.*)$/.exec(source) ?? [];
  const folder = tags[tag];
  const device = folder === undefined ? source : `/dev/disk/${folder}/${value.replaceAll('"', '')}`;
  const escaped = escape(target);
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
  const [device = '', mountInfo = '', ...fstab] = out.split('\n');
  const [options = '', fstype = '', source = '', superOptions = ''] = mountInfo.split(' ');
  const mounted =
    mountInfo === '' ? undefined : { source, fstype, options: [...options.split(','), ...superOptions.split(',')] };
  return { device, mounted, fstab: fstab.join('\n') };
}

/** Options that mountinfo lists under the same name as fstab. */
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
  else if (hasOtherMount(desired, state)) changes.push({ path: 'mounted', from: mounted.source, to: desired.source });
  else {
    const missing = desired.options
      .split(',')
      .filter((option) => visible.has(option) && !mounted.options.includes(option));
    if (missing.length > 0) changes.push({ path: 'options', from: mounted.options.join(','), to: missing.join(',') });
  }
  return changes;
}

// A bind mount shows the device of the source directory's file system, so it cannot be compared.
function hasOtherMount({ source, fstype, options }: FstabEntry, { mounted, device }: MountPointState): boolean {
  if (mounted === undefined || options.split(',').some((option) => option === 'bind' || option === 'rbind'))
    return false;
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
      fix: `unmount it when it is no longer in use (umount ${desired.target}), then run again`,
      touched: false,
    });
  }
  if (paths.has('/etc/fstab')) {
    const content = Buffer.from(encodeLossless(withMount(state.fstab, desired)), 'latin1');
    await atomicWrite(host, '/etc/fstab', { content, mode: 0o644, owner: 'root', group: 'root' });
  }
  // Without a reload, systemd keeps the mount unit that it generated from the old entry.
  const script = sh`
if [ -d /run/systemd/system ]; then systemctl daemon-reload || exit; fi
${paths.has('mounted') ? sh`mkdir -p ${desired.target} && mount ${desired.target}` : sh``}
${paths.has('options') ? sh`mount -o ${`remount,${desired.options}`} ${desired.target}` : sh``}`;
  await host.run(script, { what: `mount ${desired.target}` });
}

/** An entry of fstab(5). */
interface FstabEntry {
  readonly source: string;
  readonly target: string;
  readonly fstype: string;
  readonly options: string;
}

/**
 * Returns undefined for a comment, an empty line or fewer than three fields. Whitespace in a field is escaped in octal
 * (`\040`).
 */
function parseFstabLine(line: string): FstabEntry | undefined {
  const text = line.trim();
  if (text === '' || text.startsWith('#')) return undefined;
  const [source = '', target = '', fstype, options = 'defaults'] = text.split(/\s+/).map(unescape);
  return fstype === undefined ? undefined : { source, target, fstype, options };
}

const formatFstabLine = ({ source, target, fstype, options }: FstabEntry): string =>
  `${[source, target, fstype, options].map(escape).join(' ')} 0 0`;

const unescape = (field: string): string =>
  field.replaceAll(/\\([0-7]{3})/g, (_all, code: string) => String.fromCharCode(Number.parseInt(code, 8)));

const escape = (field: string): string =>
  field.replaceAll(/[ \t\n\\]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`);

/** Makes `desired` the only entry for its mount point. It replaces the first existing entry, or is appended. */
export function withMount(fstab: string, desired: FstabEntry): string {
  const formatted = formatFstabLine(desired);
  let placed = false;
  const kept = splitLines(fstab).flatMap((line) => {
    if (parseFstabLine(line)?.target !== desired.target) return [line];
    if (placed) return [];
    placed = true;
    return [isEntry(line, desired) ? line : formatted];
  });
  return [...kept, ...(placed ? [] : [formatted])].map((line) => `${line}\n`).join('');
}

function isEntry(line: string, desired: FstabEntry): boolean {
  const entry = parseFstabLine(line);
  return entry !== undefined && formatFstabLine(entry) === formatFstabLine(desired);
}

/** Splits text into lines, ignoring the final newline. */
const splitLines = (text: string): readonly string[] =>
  text
    .replace(/\n$/, '')
    .split('\n')
    .filter((line, i) => i > 0 || line !== '');
