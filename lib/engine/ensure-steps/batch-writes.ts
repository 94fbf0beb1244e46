// Sends the writes of consecutive resources in one round trip. Each resource then goes through its usual steps with the
// stored results, so that its errors, output and events are those of a write of its own.

import type { Session } from '../../connection/session.ts';
import { asKonvergeError } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import { parseStates } from '../results.ts';
import { selectWrites, type Write } from './batch-selection.ts';
import type { EnsureCall, Item } from './call.ts';
import { selectToReprobe } from './probe.ts';

/** Sets `sent` of each item whose write has run. It does nothing unless another write can go with that of `first`. */
export async function sendBatch(call: EnsureCall, first: Item): Promise<void> {
  const { session, changeHistory } = call.context;
  // With a plan, each change is approved and recorded right before it is made.
  if (session.runSequence === undefined || changeHistory !== undefined) return;

  const writes = selectWrites(call, first);
  const last = writes.at(-1)?.item ?? first;
  if (last === first) return;

  const earlier = call.items.slice(call.items.indexOf(first), call.items.indexOf(last));
  const probes = [
    ...new Set([...earlier, ...selectToReprobe(call, last)].map(({ resource }) => resource.probe.script)),
  ];
  const steps = writes.flatMap((write) => write.steps);
  try {
    const answer = await session.runSequence(steps, probes);
    const results = writes.flatMap(({ command }) => answer.steps[steps.indexOf(command)] ?? []);
    storeResults(session, writes, results, new Map(probes.map((probe, i) => [probe, answer.probes[i]])));
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    if (error.code !== 'ConnectionLost') throw error.with({ touched: true });
    await findFinishedWrites(call, writes);
  }
}

const success: CommandResult = { code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 0 };

/** After a lost connection, only the states tell how far the host has got. */
async function findFinishedWrites({ context, prior }: EnsureCall, writes: readonly Write[]): Promise<void> {
  const resources = writes.map(({ item }) => item.resource);
  const probes = resources.map(({ probe }) => probe.script);
  const probed = await context.session.run(probes, { repeatable: true });
  const states = parseStates(resources, probed);
  const unfinished = resources.findIndex((resource, i) => resource.diff(states[i], prior).length > 0);
  const results = Array.from({ length: unfinished === -1 ? writes.length : unfinished }, () => success);
  storeResults(context.session, writes, results, new Map(probes.map((probe, i) => [probe, probed[i]])));
}

/** `results` has one entry for each write that has run. */
function storeResults(
  session: Session,
  writes: readonly Write[],
  results: readonly CommandResult[],
  probed: ReadonlyMap<Script, CommandResult | undefined>,
): void {
  for (const [i, { item, states }] of writes.entries()) {
    const result = results[i];
    if (result === undefined) return;

    for (const [checked, state] of states) checked.state = state;
    const run: Session['run'] = async ([, ...probes], options) => {
      for (const line of result.stderr.toString().match(/.+/g) ?? []) options?.onLine?.(redact(line), 'stderr');
      const stored = probes.flatMap((probe) => probed.get(probe) ?? []);
      return [result, ...(stored.length === probes.length ? stored : await session.run(probes, { repeatable: true }))];
    };
    const replay = { host: session.host, run, upload: session.upload.bind(session) };
    item.sent = { replay, isLast: i === results.length - 1 };
  }
}
