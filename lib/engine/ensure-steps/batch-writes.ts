// Sends the writes of consecutive resources in one round trip. Each resource then goes through its usual steps with the
// stored results, so that its errors, output and events are those of a write of its own.

import type { RunOptions, SequenceStep, Session } from '../../connection/session.ts';
import { splitLines } from '../../connection/shell/splitter.ts';
import { asKonvergeError, type KonvergeError } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import { parseProbeResult } from '../results.ts';
import { runsProgramInBatch } from './batch-candidates.ts';
import { completeResult, listPostponed, type PostponedOutputs, runPostponed } from './batch-postponed.ts';
import { silentSuccess } from './batch-recording.ts';
import { selectWrites, type Write } from './batch-selection.ts';
import { type EnsureCall, type Item, itemsFrom, positionOf } from './call.ts';
import { selectToReprobe } from './probe.ts';

/**
 * Sets `sent` of each item whose write has run. It does nothing unless another write can go with that of `first`. If a
 * step before a write fails, that item is applied alone afterwards, and so gets the error of that step.
 */
export async function sendBatch(call: EnsureCall, first: Item): Promise<void> {
  const { session, changeHistory } = call.context;
  // With a plan, each change is approved and recorded right before it is made.
  if (session.runSequence === undefined || changeHistory !== undefined) return;

  const writes = await selectWrites(call, first);
  const lastWrite = writes.at(-1);
  if (lastWrite === undefined || lastWrite.item === first) return;
  const last = lastWrite.item;

  const earlier = call.items.slice(positionOf(call, first), positionOf(call, last));
  const probes = [
    ...new Set([...earlier, ...selectToReprobe(call, last, true)].map(({ resource }) => resource.probe.script)),
  ];
  const steps = writes.flatMap((write) => listSteps(call, write));
  try {
    const commands = writes.flatMap((write) => write.commands);
    const postpones = listPostponed(commands).length > 0;
    const sequence = await session.runSequence(steps, postpones ? [] : probes);
    const resultOf = new Map(sequence.steps.map((result, i) => [steps[i], result]));
    const due = listPostponed(commands.filter((command) => resultOf.get(command)?.code === 0));
    const answer = postpones ? await runPostponed(session, due, probes) : { ...sequence, outputs: undefined };
    const probed = new Map(probes.map((probe, i) => [probe, answer.probes[i]]));
    storeResults(session, writes, {
      results: writes.map((write) => write.commands.flatMap((command) => resultOf.get(command) ?? [])),
      probed,
      probeError: answer.probeError,
      postponed: answer.outputs,
    });
    refreshPassedOver(call, writes, probed);
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    if (error.code !== 'ConnectionLost' && error.code !== 'TimedOut') throw error.with({ touched: true });

    const unfinished = await findFinishedWrites(call, writes);
    if (error.code === 'TimedOut') failWrite(session, unfinished ?? lastWrite, error.with({ touched: true }));
  }
}

function listSteps({ context }: EnsureCall, { item, steps, commands }: Write): readonly SequenceStep[] {
  const script = context.markStart?.(item.resource);
  if (script === undefined) return steps;
  return steps.flatMap((step) => (step === commands[0] ? [{ script, isCheck: true }, step] : step));
}

/** The host has confirmed only that these programs are up to date. Their notes and faults may depend on the writes. */
function refreshPassedOver({ prior }: EnsureCall, writes: readonly Write[], probed: Answer['probed']): void {
  const confirmed = writes.flatMap(({ item, states }) => (item.sent === undefined ? [] : [...states.keys()]));
  for (const item of confirmed.filter((each) => each.sent === undefined && runsProgramInBatch(each))) {
    const { resource } = item;
    try {
      const state = parseProbeResult(resource.probe, probed.get(resource.probe.script), resource.id);
      if (resource.diff(state, prior).length === 0) item.state = state;
    } catch {
      // The confirmed state stays.
    }
  }
}

/** Without the batch's answer, the record and the states tell how far the host has got. Returns the first write that is not done. */
async function findFinishedWrites(
  { context, prior }: EnsureCall,
  writes: readonly Write[],
): Promise<Write | undefined> {
  await context.readStarts?.();
  const probes = writes.map(({ item }) => item.resource.probe.script);
  const probed = await context.session.run(probes, { repeatable: true });

  const results: (readonly CommandResult[])[] = [];
  for (const [i, { item, commands }] of writes.entries()) {
    // The host has not reached this write. An earlier one may still have brought its state.
    if (context.markStart?.(item.resource) !== undefined) break;
    try {
      const state = parseProbeResult(item.resource.probe, probed[i], item.resource.id);
      if (item.resource.diff(state, prior).length > 0) {
        // Some of its commands may have run. A later item is probed again after the write before it.
        if (i === 0) item.state = state;
        break;
      }
    } catch {
      // The probe fails again in the resource's own turn.
      break;
    }
    results.push(commands.map(() => silentSuccess));
  }

  storeResults(context.session, writes, { results, probed: new Map(probes.map((probe, i) => [probe, probed[i]])) });
  return writes[results.length];
}

/** The item gets the error in its own turn, after the earlier writes have been reported. */
function failWrite({ host }: Session, { item, save }: Write, error: KonvergeError): void {
  save?.onSaved();
  const fail = (): Promise<never> => Promise.reject(error);
  item.sent = { replay: { host, run: fail, upload: fail }, hasSucceeded: false, isLast: true };
}

interface Answer {
  /** For each write, the results of its commands that have run. */
  readonly results: readonly (readonly CommandResult[])[];
  readonly probed: ReadonlyMap<Script, CommandResult | undefined>;
  readonly probeError?: KonvergeError | undefined;
  readonly postponed?: PostponedOutputs | undefined;
}

function storeResults(session: Session, writes: readonly Write[], answer: Answer): void {
  const { results, probed, probeError, postponed = new Map<string, Buffer>() } = answer;
  for (const [i, { item, commands, save, states }] of writes.entries()) {
    const remaining = [...(results[i] ?? [])];
    if (remaining.length === 0) return;
    const unanswered = [...commands];

    save?.onSaved();
    for (const [checked, state] of states) checked.state = state;
    const run: Session['run'] = async (scripts, options) => {
      const first = remaining.shift();
      // The batch has ended within this apply.
      if (first === undefined) return session.run(scripts, options);

      const later = unanswered.shift()?.split?.later ?? [];
      const result = await completeResult(session, first, later, postponed);
      replayOutput(result, options);
      if (probeError !== undefined) throw probeError;

      const probes = scripts.slice(1);
      const isProbedAfter = later.every(({ text }) => postponed.get(text) !== undefined);
      const stored = isProbedAfter ? probes.flatMap((probe) => probed.get(probe) ?? []) : [];
      return [result, ...(stored.length === probes.length ? stored : await session.run(probes, { repeatable: true }))];
    };
    item.sent = {
      replay: { host: session.host, run, upload: session.upload.bind(session) },
      hasSucceeded: remaining.length === commands.length && remaining.every(({ code }) => code === 0),
      isLast: (results[i + 1] ?? []).length === 0,
    };
  }
}

function replayOutput(result: CommandResult, options: RunOptions | undefined): void {
  for (const stream of ['stdout', 'stderr'] as const) {
    const lines = splitLines((line) => options?.onLine?.(redact(line), stream));
    lines.feed(result[stream]);
    lines.flush();
  }
  options?.onFirstResult?.(result);
}

/** Lists the items after this one whose writes have succeeded in the same batch. */
export const listWrittenAfter = (call: EnsureCall, item: Item): readonly Item[] =>
  [...itemsFrom(call, item)].filter((later) => later !== item && later.sent?.hasSucceeded === true);
