import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import { env, failure, nameOf, type ResourceEvent, resourceEvent, wordsOf } from './site.ts';

/** Playbooks that are killed (SIGKILL) on the way. */

export interface Killed {
  /** whether there was a middle to kill it in */
  readonly inMiddle: boolean;
  /** `HOST: MESSAGE` of each host that had failed before */
  readonly failures: readonly string[];
}

/**
 * Runs site.ts and kills it (SIGKILL) in the middle of `play`: a moment after something there was changed, or a program
 * that changes it has begun to speak. It is killed at the end of that play all the same.
 */
export function killedIn(play: string): Promise<Killed> {
  const child = spawn(process.execPath, wordsOf('playbooks/site.ts', []), {
    env: env(),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const failures: string[] = [];
  let inPlay = false;
  let inMiddle = false;
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (!line.startsWith('{')) return;
    const event = z
      .looseObject({ type: z.string(), play: z.string().optional(), status: z.string().optional() })
      .parse(JSON.parse(line));
    const failed = failure.safeParse(event).data;
    if (failed !== undefined) failures.push(`${failed.host}: ${failed.error.message}`);
    if (event.type === 'play-start') inPlay = event.play === play;
    if (inPlay && event.type === 'play-end') child.kill('SIGKILL');
    if (!inPlay || inMiddle || !(event.type === 'output' || event.status === 'changed')) return;
    inMiddle = true;
    setTimeout(() => child.kill('SIGKILL'), 300);
  });
  return new Promise((resolve) =>
    child.on('close', (_code, signal) => resolve({ inMiddle: inMiddle && signal === 'SIGKILL', failures })),
  );
}

/** A playbook against the lab that is killed (SIGKILL) after so many seconds; false = it had ended before. */
export function killedAfter(seconds: number, file: string, ...args: readonly string[]): Promise<boolean> {
  const child = spawn(process.execPath, wordsOf(file, args), { env: env(), stdio: 'ignore' });
  const timer = setTimeout(() => child.kill('SIGKILL'), seconds * 1000);
  return new Promise((resolve) =>
    child.on('close', (_code, signal) => {
      clearTimeout(timer);
      resolve(signal === 'SIGKILL');
    }),
  );
}

/**
 * Runs a playbook again and again, killed each time as soon as it has made a change that no run before it had made, until one
 * ends by itself. The changes at which it was killed, in order. `anyHost`: one that another host had is none that is new.
 * `caused`: a failure that the drill brings about; such a run is repeated. @throws when a host fails otherwise
 */
export async function killedAtEachStep(
  { anyHost = false, caused }: { readonly anyHost?: boolean; readonly caused?: RegExp },
  file: string,
  ...args: readonly string[]
): Promise<readonly string[]> {
  const stepOf = anyHost ? ({ role, kind, id }: ResourceEvent) => `${role} ${kind} ${id}` : nameOf;
  const steps: string[] = [];
  for (;;) {
    const { step, failures } = await killedAtNewStep(steps, stepOf, file, args);
    process.stdout.write(`${step === undefined ? `ended ${failures.join('; ')}` : `killed after ${step}`}\n`);
    if (step !== undefined) steps.push(step);
    else if (failures.length === 0) return steps;
    else if (!failures.every((each) => caused?.test(each) === true)) {
      throw new Error(`after ${steps.length} kills:\n${failures.join('\n')}`);
    }
  }
}

/** `step`: the change at which it was killed; undefined = it made none but those that are known, and has ended. */
function killedAtNewStep(
  known: readonly string[],
  stepOf: (event: ResourceEvent) => string,
  file: string,
  args: readonly string[],
): Promise<{ readonly step: string | undefined; readonly failures: readonly string[] }> {
  const child = spawn(process.execPath, wordsOf(file, args), { env: env(), stdio: ['ignore', 'pipe', 'inherit'] });
  let found: string | undefined;
  const failures: string[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (found !== undefined || !line.startsWith('{')) return;
    const event: unknown = JSON.parse(line);
    const failed = failure.safeParse(event).data;
    if (failed !== undefined) failures.push(`${failed.host}: ${failed.error.message}`);
    const seen = resourceEvent.safeParse(event).data;
    if (seen?.status !== 'changed') return;
    const step = stepOf(seen);
    if (known.includes(step)) return;
    found = step;
    child.kill('SIGKILL');
  });
  return new Promise((resolve) => child.on('close', () => resolve({ step: found, failures })));
}
