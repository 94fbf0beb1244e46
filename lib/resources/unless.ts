// The `unless` check of `command` and `output`.

import { badInput, type Diagnostic } from '../core/errors.ts';
import { fault, reportFault } from '../core/faults.ts';
import { getAtPath } from '../core/objects.ts';
import { createShortSecretMask, redact } from '../core/secret.ts';
import { formerUnlessProbe } from '../migrations/handler-keys.ts';
import { assertScript, type Script, sh } from '../script/sh.ts';
import type { Probe } from './contract.ts';
import type { ExecOptions } from './exec-options.ts';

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
  parse: parseCondition,
});

export const parseCondition = (out: Buffer): ConditionState => ({ satisfied: out.toString('latin1').trim() === 'yes' });

/** Like `conditionProbe`, but also returns why the check did not pass. */
export const unlessProbe = (script: Script, key: Script = script): Probe<ConditionState> => ({
  // The check's stderr is not captured with `$(…)`, which would wait for its background processes.
  script: sh`if ( ${script}
) 2>&1 >/dev/null </dev/null; then printf '\036yes\n'; else printf '\036no %s\n' $?; fi`,
  key: formerUnlessProbe(key),
  parse(out) {
    const text = out.toString();
    const start = text.lastIndexOf('\x1e');
    // Masked here, because a message may quote only a part of it.
    const stderr = redact(text.slice(0, Math.max(start, 0)));
    // A background process may write after the result.
    const [, answer, code = ''] = /^(yes|no)(?: (\d+))?$/m.exec(text.slice(start + 1)) ?? [];
    if (answer === 'yes') return { satisfied: true };
    const checkOutput = stderr.trim().split('\n').slice(-20).join('\n');
    return {
      satisfied: false,
      ...(/^12[67]$/.test(code) && { cannotRun: Number(code) }),
      ...(checkOutput !== '' && { checkOutput }),
    };
  },
});

/** Masks the short secrets of the probe's variables in the output of its check. */
export const maskingCheckOutput = (probe: Probe<ConditionState>): Probe<ConditionState> => ({
  ...probe,
  parse(out) {
    const state = probe.parse(out);
    const hide = createShortSecretMask(Object.values(probe.script.secretEnv ?? {}));
    return state.checkOutput === undefined ? state : { ...state, checkOutput: hide(state.checkOutput) };
  },
});

/** The options of Ansible's `command` that `unless` replaces. */
const ansibleConditions = { creates: 'test -e PATH', removes: 'test ! -e PATH' };

/** For options that escape the type check. @throws BadInput */
export function assertUnless(
  title: string,
  options: { readonly unless?: Script },
): asserts options is { readonly unless: Script } {
  if (options.unless !== undefined) return assertScript(`${title}: unless`, options.unless);

  const [option, check] = Object.entries(ansibleConditions).find(([name]) => name in options) ?? [];
  throw badInput(`${title}: unless is missing${option === undefined ? '' : `, and ${option} is not an option`}`, {
    fix:
      option === undefined
        ? 'add a check that exits 0 if there is nothing to do, such as unless: sh`test -e PATH`; to run it once on each host use commandOnce, to run a script after a change use onChange, and to run it every time use output'
        : `replace ${option} with unless: sh\`${check}\``,
  });
}

export const unlessStillFails = (): Diagnostic => ({
  message: 'the command exited 0, but its `unless` check still fails',
  fix: 'run both scripts on the host: `unless` must exit 0 after `run` has succeeded',
});

export const conditionDidNotLast = (id: string): Diagnostic => ({
  message: `the condition held only for a moment: ${id}`,
  fix: 'a pod or service that keeps crashing causes this: check its restarts and its log, then run again',
});

/** `run` often installs the program of the check, so these exit codes only explain a failure; they are not one. */
function explainCannotRun(code: unknown): readonly string[] {
  if (code === 126) return ['exit 126: a program of the check is not executable'];
  return code === 127 ? ['exit 127: a program of the check was not found'] : [];
}

/** Puts the reason why the check failed, if `state` has any, before the output of the command. */
export function withCheckOutput(output: string, state: unknown): string {
  const checkOutput = getAtPath(state, ['checkOutput']);
  const reasons = [
    ...(typeof checkOutput === 'string' ? checkOutput.split('\n') : []),
    ...explainCannotRun(getAtPath(state, ['cannotRun'])),
  ];
  return reasons.length === 0 ? output : [...reasons.map((line) => `unless: ${line}`), output].join('\n').trim();
}

/** Matches the shell's message for a missing program, in the words of dash, bash and BusyBox. */
const notFoundPattern = /: ([^\s:]+): (?:(?:command )?not found|No such file or directory)$/m;

/**
 * Reports a check that failed only because its program is missing, before `run` does work that may not be needed. If
 * `run` names the program, also by a variable, it probably installs it. @throws BadInput
 */
export function reportUnknownProgram(
  title: string,
  state: ConditionState | undefined,
  { run, env = {} }: Pick<ExecOptions, 'env'> & { readonly run: Script },
): void {
  const program = state?.cannotRun === 127 ? notFoundPattern.exec(state.checkOutput ?? '')?.[1] : undefined;
  if (program === undefined) return;
  const words = run.text.split(/[^\w+]+/);
  if (words.some((word) => word === firstWordOf(program) || env[word] === program)) return;
  reportFault(
    fault('unless-program', {
      message: `${title}: \`unless\` fails because the program ${program} was not found, which may be a misspelling`,
      fix: `correct the name; if \`run\` installs the program, start \`unless\` with \`command -v ${program} &&\``,
    }),
  );
}

/** Returns `docker` for `/usr/bin/docker-compose`. */
const firstWordOf = (program: string): string => /[\w+]+/.exec(program.slice(program.lastIndexOf('/') + 1))?.[0] ?? '';
