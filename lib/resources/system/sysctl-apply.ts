import { commandFailed, type KonvergeError } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { atomicWrite } from '../files/atomic-write.ts';
import { type SysctlSetting, sameSysctl } from './sysctl-values.ts';

/** What `apply` found out: keys that this host cannot set, each with the reason in words. */
export interface SysctlOutcome {
  readonly notSettable: readonly string[];
}

/** `KEY=VALUE REASON` of what was tried in vain, so that it is no change again at the next run. */
export const unsettableFile = '/var/lib/konverge/sysctl-unsettable';

/**
 * Afterwards the kernel has these values, but for those that cannot be set from here: these are returned in words.
 * @throws CommandFailed naming each value that the kernel does not take, or takes for another one
 */
export async function setSysctls(host: Writer, wishes: readonly SysctlSetting[]): Promise<readonly string[]> {
  const { stdout } = await host.run(setScript(wishes), { what: `set ${wishes.length} kernel parameters` });
  const answers = stdout
    .toString()
    .split('\n')
    .flatMap((row): readonly Answer[] => {
      const [, at, word = '', said = ''] = /^(\d+) (\w+) ?(.*?) *$/.exec(row) ?? [];
      const wish = wishes[Number(at)];
      return wish === undefined ? [] : [{ ...wish, word, said }];
    });
  const unsettable = answers.filter(isUnsettable);
  await record(host, unsettable);
  const wrong = answers.filter((each) => !isUnsettable(each)).flatMap(misfit);
  if (wrong.length > 0) throw notTaken(wrong);
  return unsettable.map(({ key, value, word }) => `${key} = ${value}: ${inWords[word === 'absent' ? word : 'denied']}`);
}

interface Answer extends SysctlSetting {
  /** `absent`, `refused` (`said` is why) or `now` (`said` is the value) */
  readonly word: string;
  readonly said: string;
}

const inWords = { absent: 'the kernel has no such key', denied: 'the kernel lets nobody set it from here' } as const;

/** printf(1), not the shell's own, which keeps the kernel's reason to itself. What was written is read again. */
function setScript(wishes: readonly SysctlSetting[]): Script {
  const each = wishes.map(({ path, value }, i) => sh`put ${i} ${`/proc/sys/${path}`} ${value}`);
  return lines(
    sh`
put() {
  if [ ! -e "$2" ]; then echo "$1 absent"
  elif said=$( { env printf '%s\n' "$3" >"$2"; } 2>&1); then echo "$1 now $(tr '\n' ' ' <"$2")"
  else echo "$1 refused \${said##*: }"; fi
}`,
    ...each,
    sh`exit 0`,
  );
}

/** Containers may not set what belongs to the whole machine, whatever the mode of the file says. */
const isUnsettable = ({ word, said }: Answer): boolean =>
  word === 'absent' || (word === 'refused' && /permission denied|not permitted|read-only/i.test(said));

function misfit({ key, value, word, said }: Answer): readonly string[] {
  if (word === 'refused') return [`${key} = ${value}: ${said}`];
  return sameSysctl(key, said, value) ? [] : [`${key} = ${value}: the kernel makes ${said} of it`];
}

const notTaken = (wrong: readonly string[]): KonvergeError =>
  commandFailed(`the kernel does not take ${wrong.join('; ')}`, {
    fix: 'write a value that this kernel takes: its documentation (admin-guide/sysctl, networking/ip-sysctl) has them',
    touched: true,
  });

/** Replaces what was recorded of these keys, keeps the others (another file's). */
async function record(host: Writer, failed: readonly Answer[]): Promise<void> {
  if (failed.length === 0) return;
  const kept = (await host.run(sh`cat ${unsettableFile} 2>/dev/null; :`, { what: 'read what could not be set' })).stdout
    .toString()
    .split('\n')
    .filter((line) => line !== '' && !failed.some(({ key }) => line.startsWith(`${key}=`)));
  const added = failed.map(({ key, value, word }) => `${key}=${value} ${word === 'absent' ? word : 'denied'}`);
  const content = [...kept, ...added].map((line) => `${line}\n`).join('');
  await atomicWrite(host, unsettableFile, { content, mode: 0o644, owner: 'root', group: 'root' });
}
