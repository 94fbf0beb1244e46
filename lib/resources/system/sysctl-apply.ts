import { commandFailed, type KonvergeError } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { atomicWrite } from '../files/atomic-write.ts';
import { type SysctlSetting, sameSysctl } from './sysctl-values.ts';

/** The result of `apply`: the keys that this host cannot set, each with the reason. */
export interface SysctlOutcome {
  readonly notSettable: readonly string[];
}

/** Records failed attempts as `KEY=VALUE REASON`, so that the next run does not report them as changes. */
export const unsettableFile = '/var/lib/konverge/sysctl-unsettable';

/**
 * Sets kernel parameters, and returns a description of each one that this host cannot set.
 * @throws CommandFailed listing the values that the kernel rejected or altered
 */
export async function setSysctls(host: Writer, settings: readonly SysctlSetting[]): Promise<readonly string[]> {
  const { stdout } = await host.run(setScript(settings), { what: `set ${settings.length} kernel parameters` });
  const results = stdout
    .toString()
    .split('\n')
    .flatMap((row): readonly SetResult[] => {
      const [, index, status = '', detail = ''] = /^(\d+) (\w+) ?(.*?) *$/.exec(row) ?? [];
      const setting = settings[Number(index)];
      return setting === undefined ? [] : [{ ...setting, status, detail }];
    });
  const unsettable = results.filter(isUnsettable);
  await recordUnsettable(host, unsettable);
  const rejected = results.filter((result) => !isUnsettable(result)).flatMap(describeRejection);
  if (rejected.length > 0) throw rejectedError(rejected);
  return unsettable.map(
    ({ key, value, status }) => `${key} = ${value}: ${unsettableReasons[status === 'absent' ? status : 'denied']}`,
  );
}

interface SetResult extends SysctlSetting {
  /** `absent`, `refused` (`detail` is the error) or `now` (`detail` is the new value). */
  readonly status: string;
  readonly detail: string;
}

const unsettableReasons = { absent: 'the kernel has no such key', denied: 'permission denied by the kernel' } as const;

/**
 * Writes each value and reads it back. It uses printf(1), because the shell builtin does not report the kernel's error.
 */
function setScript(settings: readonly SysctlSetting[]): Script {
  const writes = settings.map(({ path, value }, i) => sh`put ${i} ${`/proc/sys/${path}`} ${value}`);
  return lines(
    sh`
put() {
  if [ ! -e "$2" ]; then echo "$1 absent"
  elif error=$( { env printf '%s\n' "$3" >"$2"; } 2>&1); then echo "$1 now $(tr '\n' ' ' <"$2")"
  else echo "$1 refused \${error##*: }"; fi
}`,
    ...writes,
    sh`exit 0`,
  );
}

/** A container cannot set host-wide parameters, regardless of the file mode. */
const isUnsettable = ({ status, detail }: SetResult): boolean =>
  status === 'absent' || (status === 'refused' && /permission denied|not permitted|read-only/i.test(detail));

function describeRejection({ key, value, status, detail }: SetResult): readonly string[] {
  if (status === 'refused') return [`${key} = ${value}: ${detail}`];
  return sameSysctl(key, detail, value) ? [] : [`${key} = ${value}: reads back as ${detail}`];
}

const rejectedError = (rejected: readonly string[]): KonvergeError =>
  commandFailed(`the kernel rejected ${rejected.join('; ')}`, {
    fix: 'use a value that this kernel accepts; see admin-guide/sysctl and networking/ip-sysctl in its documentation',
    touched: true,
  });

/** Replaces the recorded attempts for these keys and keeps the others, which may belong to another sysctl.d file. */
async function recordUnsettable(host: Writer, failed: readonly SetResult[]): Promise<void> {
  if (failed.length === 0) return;
  const kept = (await host.run(sh`cat ${unsettableFile} 2>/dev/null; :`, { what: 'read unsettable sysctls' })).stdout
    .toString()
    .split('\n')
    .filter((line) => line !== '' && !failed.some(({ key }) => line.startsWith(`${key}=`)));
  const added = failed.map(({ key, value, status }) => `${key}=${value} ${status === 'absent' ? status : 'denied'}`);
  const content = [...kept, ...added].map((line) => `${line}\n`).join('');
  await atomicWrite(host, unsettableFile, { content, mode: 0o644, owner: 'root', group: 'root' });
}
