import type { CommandResult } from '../../resources/contract.ts';
import { createMarker } from '../../script/marker.ts';
import { type Script, verbatimScript } from '../../script/sh.ts';
import type { SequenceStep } from '../session.ts';
import { inSubshell } from './frame.ts';

/** After this time, the host ends a sequence at its next step with `mayBePostponed`. */
export const sequenceSeconds = 30;

interface Sequence {
  /** It contains the input of the steps, so it must not be shown. */
  readonly script: Script;
  /** Returns the result of each step that has ended. */
  split(result: CommandResult): readonly CommandResult[];
}

/** Joins steps into one script, which ends after the first that fails. */
export function buildSequence(steps: readonly SequenceStep[]): Sequence {
  const marker = createMarker();
  const functions = `konverge_end_step() { printf '${marker}%s${marker}' "$1"; printf ${marker} >&2; [ "$1" = 0 ] || exit 0; }
konverge_read_clock() { konverge_now=0; read -r konverge_now _ </proc/uptime; konverge_now=\${konverge_now%.*}; } 2>/dev/null
konverge_read_clock; konverge_deadline=$((konverge_now + ${sequenceSeconds}))`;
  const commands = steps.flatMap((step) => [
    ...(step.mayBePostponed === true ? [endIfLate] : []),
    buildStep(marker, step),
  ]);

  return {
    script: verbatimScript([functions, ...commands].join('\n')),
    split({ stdout, stderr, ms }) {
      const errors = stderr.toString('latin1').split(marker);
      const ended = stdout.toString('latin1').matchAll(new RegExp(`(.*?)${marker}(\\d+)${marker}`, 'gsy'));
      return Array.from(ended, ([, output = '', code], i) => ({
        code: Number(code),
        stdout: Buffer.from(output, 'latin1'),
        stderr: Buffer.from(errors[i] ?? '', 'latin1'),
        ms,
      }));
    },
  };
}

const endIfLate = 'konverge_read_clock; [ "$konverge_now" -lt "$konverge_deadline" ] || exit 0';

function buildStep(marker: string, { script, stdin, isCheck, endsOnOutput }: SequenceStep): string {
  if (isCheck === true) return `${script.text}\nkonverge_end_step $?`;

  const input = stdin === undefined ? ({ kind: 'none' } as const) : ({ kind: 'inline', bytes: stdin } as const);
  const command = inSubshell(marker, script.text, input, script.secretEnv);
  if (endsOnOutput !== true) return `${command}\nkonverge_end_step $?`;

  // The exit code follows the output, which so keeps its last newline.
  return `konverge_output=$( ${command}
echo ":$?")
printf %s "\${konverge_output%:*}"; konverge_end_step "\${konverge_output##*:}"
[ "$konverge_output" = :0 ] || exit 0`;
}
