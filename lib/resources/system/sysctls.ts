import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Resource, Writer } from '../contract.ts';
import { file } from '../files/file.ts';
import type { FileState } from '../files/file-state.ts';
import { applyFile, evidenceOf, probeWithFile } from '../files/with-file.ts';
import { type SysctlOutcome, setSysctls, unsettableFile } from './sysctl-apply.ts';
import {
  formatSysctls,
  parseSysctls,
  resetters,
  type SysctlSetting,
  type SysctlValues,
  sameSysctl,
  tokens,
} from './sysctl-values.ts';

/** One key on the host. */
export interface LiveSysctl {
  /** undefined = the kernel has no such key */
  readonly value: string | undefined;
  /** false = this host can only read it: another network namespace's, a read-only /proc/sys */
  readonly writable: boolean;
  /** what is written there sets something going and is not kept */
  readonly writeOnly: boolean;
  /** konverge has tried this very value before: `absent`, no such key; `denied`, not from here */
  readonly tried: 'absent' | 'denied' | undefined;
}

export interface SysctlState {
  readonly file: FileState;
  readonly live: ReadonlyMap<string, LiveSysctl>;
}

/**
 * Afterwards /etc/sysctl.d/FILE holds exactly these keys and the kernel says the same of each that this host can set.
 * A key that cannot be set here (container, unknown to the kernel) is in the file all the same, is no failure, and is
 * no change again at the next run: the attempt is recorded on the host. A value that the
 * kernel does not take is a failure. id = file
 * @throws BadInput on a bad key or value, before anything is contacted; Refused on a key that keeps no value
 */
export function sysctls(name: string, values: SysctlValues): Resource<SysctlState, SysctlOutcome> {
  if (!/^[A-Za-z0-9][A-Za-z0-9_.-]*\.conf$/.test(name))
    throw badInput(`not the name of a sysctl.d file: ${name}`, {
      fix: 'write it as in 90-mine.conf',
    });
  const wishes = parseSysctls(values);
  const itself = file(`/etc/sysctl.d/${name}`, { content: formatSysctls(wishes) });
  const probe = probeWithFile(itself, liveScript(wishes));
  return {
    kind: 'sysctls',
    id: name,
    probe: {
      script: probe.script,
      parse(out) {
        const both = probe.parse(out);
        return { file: both.file, live: parseLive(wishes, both.more) };
      },
    },
    diff: (state, seen) => [
      ...itself.diff(state.file, seen),
      ...differing(wishes, state).map(({ key, value }) => ({ path: key, from: state.live.get(key)?.value, to: value })),
    ],
    refuse: ({ live }) => keepsNothing(live),
    async apply(host, state, seen) {
      await applyFile(host, itself, state.file, seen);
      return setLive(host, toSet(wishes, state), state);
    },
    ...evidenceOf(itself),
  };
}

/**
 * Below /proc/sys: `w PATH` of each that may be written, stat(1)'s `%A %n` of each that is there, then `PATH:LINE` of each
 * line in them, then `KEY=VALUE REASON` of each recorded attempt. A program a key would cost a second on a busy host; and
 * the shell's own `read` takes one byte at a time, of which the kernel answers only the first.
 */
function liveScript(wishes: readonly SysctlSetting[]): Script {
  const paths = wishes.map(({ path }) => path);
  // As root, busybox says "writable" of all files; the mode and the mount's options tell the truth.
  return sh`
cd /proc/sys || exit
if ! grep -q '^[^ ]* /proc\(/sys\)\{0,1\} [^ ]* ro[, ]' /proc/mounts; then
  for path in ${paths}; do if [ -w "$path" ]; then printf 'w %s\n' "$path"; fi; done
fi
${paths.length === 0 ? sh`` : sh`stat -c '%A %n' ${paths} 2>/dev/null`}
echo ${mark}
grep -s '' /dev/null ${paths}
echo ${mark}
cat ${unsettableFile} 2>/dev/null
exit 0`;
}

const mark = '--';

function parseLive(wishes: readonly SysctlSetting[], more: readonly string[]): ReadonlyMap<string, LiveSysctl> {
  const first = more.indexOf(mark);
  const second = more.indexOf(mark, first + 1);
  const there = new Set(more.slice(0, first));
  const said = more.slice(first + 1, second);
  const tried = new Set(more.slice(second + 1));
  return new Map(
    wishes.map(({ key, value, path }) => {
      const mode = more.slice(0, first).find((line) => /^-\S+ /.test(line) && line.endsWith(` ${path}`));
      const values = said.filter((line) => line.startsWith(`${path}:`)).map((line) => line.slice(path.length + 1));
      const now = mode === undefined ? undefined : tokens(values.join(' '));
      const writable = there.has(`w ${path}`) && mode?.[2] === 'w';
      const reason = (['absent', 'denied'] as const).find((each) => tried.has(`${key}=${value} ${each}`));
      return [key, { value: now, writable, writeOnly: mode !== undefined && mode[1] !== 'r', tried: reason }];
    }),
  );
}

function differing(wishes: readonly SysctlSetting[], { live }: SysctlState): readonly SysctlSetting[] {
  return wishes.filter(({ key, value }) => {
    const now = live.get(key);
    if (now === undefined || now.writeOnly || isBeyondReach(now)) return false;
    return now.value === undefined || !sameSysctl(key, now.value, value);
  });
}

function keepsNothing(live: SysctlState['live']): KonvergeError | undefined {
  const [key] = [...live].flatMap(([name, { writeOnly }]) => (writeOnly ? [name] : []));
  if (key === undefined) return undefined;
  return refused(`sysctl ${key} keeps no value: writing to it sets something going, once`, {
    fix: `leave it out; where it is needed, \`sysctl -w ${key}=1\` by hand does it`,
  });
}

/** An attempt on an absent key says nothing once its module has been loaded. */
function isBeyondReach({ value, writable, tried }: LiveSysctl): boolean {
  if (value === undefined) return tried === 'absent';
  return !writable || tried === 'denied';
}

/** The keys that differ; all of them, when one is among them that resets others. */
function toSet(wishes: readonly SysctlSetting[], state: SysctlState): readonly SysctlSetting[] {
  const differ = differing(wishes, state);
  if (!differ.some(({ key }) => resetters.has(key))) return differ;
  return wishes.filter((wish) => differ.includes(wish) || state.live.get(wish.key)?.writable === true);
}

async function setLive(host: Writer, wishes: readonly SysctlSetting[], { live }: SysctlState): Promise<SysctlOutcome> {
  const beyond = [...live].filter(([, { value, writable }]) => value !== undefined && !writable).map(([key]) => key);
  const notes = beyond.map((key) => `${key}: read-only here`);
  return { notSettable: [...notes, ...(wishes.length === 0 ? [] : await setSysctls(host, wishes))] };
}
