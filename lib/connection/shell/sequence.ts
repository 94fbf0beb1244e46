import type { CommandResult } from '../../resources/contract.ts';
import { createMarker } from '../../script/marker.ts';
import { type Script, verbatimScript } from '../../script/sh.ts';
import type { SequenceStep } from '../session.ts';
import { inSubshell } from './frame.ts';

interface Sequence {
  /** It contains the input of the steps, so it must not be shown. */
  readonly script: Script;
  /** Returns the result of each step that has ended, with all of its output as stderr. */
  split(result: CommandResult): readonly CommandResult[];
}

/** Joins steps into one script, which ends after the first that fails. */
export function buildSequence(steps: readonly SequenceStep[]): Sequence {
  const marker = createMarker();
  const commands = steps.map((step) => `${buildStep(marker, step)}\nkonverge_end_step $?`);
  const endStep = `konverge_end_step() { printf '${marker}%s${marker}' "$1"; [ "$1" = 0 ] || exit 0; }`;
  return {
    script: verbatimScript(['exec 2>&1', endStep, ...commands].join('\n')),
    split: ({ stdout, ms }) =>
      [...stdout.toString().matchAll(new RegExp(`(.*?)${marker}(\\d+)${marker}`, 'gsy'))].map(
        ([, output = '', code]) => ({ code: Number(code), stdout: Buffer.alloc(0), stderr: Buffer.from(output), ms }),
      ),
  };
}

function buildStep(marker: string, { script, stdin, isCheck = false }: SequenceStep): string {
  if (isCheck) return script.text;
  return inSubshell(marker, script.text, stdin === undefined ? { kind: 'none' } : { kind: 'inline', bytes: stdin });
}
