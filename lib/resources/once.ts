// The option `once` of `reboot` and `commandOnce`. The host keeps a file for each value, whose name is a hash.

import { badInput, type Diagnostic } from '../core/errors.ts';
import { checkHostData } from '../core/host-data.ts';
import { isSecret } from '../core/secret.ts';
import { type Script, sh } from '../script/sh.ts';
import { createUserStateDir, rootStateDir, statePath } from '../script/state-dir.ts';
import type { AnyResource, Probe } from './contract.ts';
import { withFindings } from './findings.ts';
import { shortHash } from './handlers/watch.ts';
import { withId } from './note-ids.ts';
import type { AttemptOptions } from './run-options.ts';
import { type ConditionState, unlessProbe } from './unless.ts';

/** @throws BadInput with `fix` */
export function checkOnce(title: string, once: string, fix: string): void {
  if (!/^\P{Cc}+$/u.test(once)) throw badInput(`${title}: once must be one line of text`, { fix });
  checkHostData(`${title}: once`, once);
}

/** The record of a command that runs once. */
export interface CommandRecord {
  readonly probe: Probe<ConditionState>;
  /** Extends the script that runs the command, so that it also records its success. */
  readonly after: (command: Script) => Script;
}

interface RecordedOptions extends AttemptOptions {
  readonly run: Script;
  readonly once: string;
}

const recordDir = `${rootStateDir}/commands`;

/** The id and `once` alone name the record. It holds a digest of the script, to tell the user of one that never runs. */
export function commandRecord(id: string, { once, run, stdin = '', okCodes = [0] }: RecordedOptions): CommandRecord {
  const record = statePath(`${recordDir}/${shortHash(id, once)}`);
  const digest = shortHash(run.text, isSecret(stdin) ? '' : stdin.toString());

  const describe = ([recorded = digest]: readonly string[]) =>
    withId('once-other-script', recorded === digest ? [] : [otherScriptNote(once)]);

  // One script does both, so that a killed run or a lost connection cannot separate them. The record is prepared first,
  // so that a full disk stops the command. A later failure keeps the exit code, because `retries` must not repeat it.
  const after = (command: Script): Script => sh`${createUserStateDir} && mkdir -p ${statePath(rootStateDir)} &&
  (umask 077; mkdir -p ${statePath(recordDir)} && echo ${digest} >${record}.new) || exit
(
${command}
)
code=$?
case ${` ${okCodes.join(' ')} `} in
*" $code "*) mv -f ${record}.new ${record} && sync ${record} ${statePath(recordDir)} ;;
*) rm -f ${record}.new ;;
esac
exit "$code"`;

  return { probe: withFindings(unlessProbe(sh`test -f ${record}`), sh`cat ${record}`, describe), after };
}

/** A copy of the resource keeps this key, and no field of a custom resource has it. */
const onceKey = Symbol('once');

interface RunsOnce {
  /** `key` names the record, and `digest` tells the commands of one run apart. Neither is stored. */
  readonly [onceKey]?: { readonly key: string; readonly digest: string };
}

/** Returns the field by which the engine finds two commands that share a record. */
export function onceScriptField(id: string, { once, run, stdin = '', user, cwd, env = {} }: RecordedOptions): RunsOnce {
  const variables = Object.entries(env).filter(([, value]) => !isSecret(value));
  const setting = JSON.stringify([user, cwd, variables.toSorted(([a], [b]) => a.localeCompare(b))]);
  const digest = shortHash(run.text, isSecret(stdin) ? '' : stdin.toString(), setting);
  return { [onceKey]: { key: shortHash(id, once), digest } };
}

export const onceScriptOf = (resource: AnyResource & RunsOnce): RunsOnce[typeof onceKey] => resource[onceKey];

const otherScriptNote = (once: string): string =>
  `another script has run under this id for ${once}, so this one does not run; to run it, change \`once\`, or the id if two commands share it`;

export const notRecorded = (): Diagnostic => ({
  message: `the host has no record of the command in ${recordDir}, so the next run would start it again`,
  fix: 'check whether the command has done its work, and that the file system of that directory is writable and not full',
});
