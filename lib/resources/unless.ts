// The `unless` check of `command` and `output`.

import { type KonvergeError, probeFailed } from '../core/errors.ts';
import { getAtPath } from '../core/objects.ts';
import { type Script, sh } from '../script/sh.ts';
import type { Probe } from './contract.ts';

/** Whether a read-only check exited 0. */
export interface ConditionState {
  readonly satisfied: boolean;
  /** Set if an `unless` check exited 126 or 127: the shell could not execute a program, or did not find it. */
  readonly cannotRun?: number;
  /** The end of the stderr of an `unless` check that did not pass. */
  readonly checkOutput?: string;
}

export const conditionProbe = (script: Script): Probe<ConditionState> => ({
  script: sh`if ( ${script}
) >/dev/null 2>&1 </dev/null; then echo yes; else echo no; fi`,
  parse: (out) => ({ satisfied: out.toString('latin1').trim() === 'yes' }),
});

/** Like `conditionProbe`, but also returns why the check did not pass. */
export const unlessProbe = (script: Script, key: Script = script): Probe<ConditionState> => ({
  script: sh`if check_output=$( ( ${script}
) 2>&1 >/dev/null </dev/null); then echo yes; else
  echo no $?; [ -z "$check_output" ] || printf '%s\n' "$check_output" | tail -n 20
fi`,
  // Hosts have handler state under the text of this script.
  key: conditionProbe(key).script.text,
  parse(out) {
    const [result = '', ...rest] = out.toString().trim().split('\n');
    const code = /^no (12[67])$/.exec(result)?.[1];
    return {
      satisfied: result === 'yes',
      ...(code !== undefined && { cannotRun: Number(code) }),
      ...(rest.length > 0 && { checkOutput: rest.join('\n') }),
    };
  },
});

export const cannotRunError = (unless: Script, { cannotRun, checkOutput = '' }: ConditionState): KonvergeError =>
  probeFailed(`the \`unless\` check cannot run (exit ${cannotRun})`, {
    ran: unless.text,
    said: checkOutput,
    fix: 'install the program first, or correct its name or mode; if `run` installs it, write `command -v PROGRAM || exit 1` at the start of `unless`',
  });

/** Puts the stderr of the check, if `state` has any, before the output of the command. */
export function withCheckOutput(output: string, state: unknown): string {
  const checkOutput = getAtPath(state, ['checkOutput']);
  return typeof checkOutput === 'string' ? `${checkOutput.replaceAll(/^/gm, 'unless: ')}\n${output}`.trim() : output;
}
