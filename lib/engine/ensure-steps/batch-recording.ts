// Finds the commands of an `apply` without a host, so that a batch can send them ahead.

import type { SequenceStep } from '../../connection/session.ts';
import { inlineLimit } from '../../connection/shell/frame.ts';
import type { CommandResult, PriorChanges } from '../../resources/contract.ts';
import { type SplitCommand, splitOf } from '../../script/postponed.ts';
import { forResource } from '../fault-scope.ts';
import { createWriter, type WriterSession } from '../writer.ts';
import type { Item } from './call.ts';

/** An apply with more commands probably waits for an answer. */
const maxCommands = 20;

export const silentSuccess: CommandResult = { code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 0 };

export interface RecordedCommand extends SequenceStep {
  /** If it is set, the script is only its first part. */
  readonly split?: SplitCommand | undefined;
}

const cannotRecord = (): Promise<never> => Promise.reject(new Error('this apply needs the host'));

/**
 * Returns the commands that the apply runs if each one succeeds and prints nothing. The host ends the batch as soon as one
 * of them has another result on which the apply depends.
 * @throws the error of the apply, or an Error if it cannot be a part of a batch
 */
export async function recordCommands(
  host: string,
  { resource, state }: Item,
  prior: PriorChanges,
): Promise<readonly RecordedCommand[]> {
  const commands: RecordedCommand[] = [];
  const read = new Set<number>();
  let isRecordable = true;

  const session: WriterSession = {
    host,
    upload() {
      isRecordable = false;
      return cannotRecord();
    },
    run([script], { stdin, onStdout, outlivesConnection, timeoutMs } = {}) {
      const isInline = stdin === undefined || (Buffer.isBuffer(stdin) && stdin.length <= inlineLimit);
      isRecordable &&= isInline && onStdout === undefined && outlivesConnection !== true;
      isRecordable &&= commands.length < maxCommands;
      if (!isRecordable || !isInline || script === undefined) return cannotRecord();

      const split = splitOf(script);
      commands.push({ script: split?.now ?? script, stdin, timeoutMs, split });
      return Promise.resolve([silentSuccess]);
    },
  };
  const writer = createWriter(session, [], () => {});
  const run: typeof writer.run = async (script, options) => {
    const position = commands.length;
    await writer.run(script, options);
    return {
      ...silentSuccess,
      get stdout() {
        read.add(position);
        return silentSuccess.stdout;
      },
    };
  };
  const declaredPackages = (): Promise<never> => {
    isRecordable = false;
    return cannotRecord();
  };

  await forResource(resource, () => resource.apply({ ...writer, run, declaredPackages }, state, prior));
  if (!isRecordable || commands.length === 0) return cannotRecord();
  return commands.map((command, i) => ({ ...command, endsOnOutput: read.has(i) }));
}
