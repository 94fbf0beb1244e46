// Runs what the commands of a batch leave until after its last write. See `SplitCommand`.

import { runKeepingResult } from '../../connection/kept-result.ts';
import type { SequenceResults, Session } from '../../connection/session.ts';
import type { CommandResult } from '../../resources/contract.ts';
import { mergeScripts } from '../../script/joined-probes.ts';
import type { Script } from '../../script/sh.ts';
import type { RecordedCommand } from './batch-recording.ts';

export const listPostponed = (commands: readonly RecordedCommand[]): readonly Script[] =>
  commands.flatMap(({ split }) => split?.later ?? []);

/** A postponed script may still find a fault. Only writes that are checked together with it go ahead of that. */
export function mayOvertake(commands: readonly RecordedCommand[], earlier: readonly RecordedCommand[]): boolean {
  const groups = new Set([...earlier, ...commands].flatMap(({ split }) => split?.group ?? []));
  return groups.size <= 1 && (listPostponed(earlier).length === 0 || listPostponed(commands).length > 0);
}

/** The output of each postponed script that has succeeded, by its text. */
export type PostponedOutputs = ReadonlyMap<string, Buffer | undefined>;

/** Runs the scripts and then the probes in one round trip. */
export async function runPostponed(
  session: Session,
  scripts: readonly Script[],
  probes: readonly Script[],
): Promise<Pick<SequenceResults, 'probes' | 'probeError'> & { readonly outputs: PostponedOutputs }> {
  const merged = mergeScripts(scripts);
  const { results, probeError } = await runKeepingResult(session, [merged.script, ...probes]);
  const [result, ...probed] = results;
  return { outputs: result === undefined ? new Map() : merged.outputs(result.stdout), probes: probed, probeError };
}

/** Returns the result of the whole command, from that of its first part. It runs the scripts that have no output. */
export async function completeResult(
  session: Session,
  first: CommandResult,
  scripts: readonly Script[],
  outputs: PostponedOutputs,
): Promise<CommandResult> {
  let result = first;
  for (const script of scripts) {
    if (result.code !== 0) break;
    const stdout = outputs.get(script.text);
    const [next] = stdout === undefined ? await session.run([script]) : [{ ...result, stdout }];
    if (next === undefined) throw new Error('the session returned no result');
    result = { ...next, stdout: Buffer.concat([result.stdout, next.stdout]) };
  }
  return result;
}
