/**
 * Generates histories of three hosts with two roles that share a service: good and bad changes, kills, manual edits,
 * faults of a host, and reruns. The engine and its scripts are real; systemd and the service are a stub.
 *
 * Each history adds one run, and possibly an edit or a fault before it, to an earlier history, whose hosts are restored
 * from a copy. `KONVERGE_HISTORIES=5000` runs more of them, and `KONVERGE_SEED` others.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sh } from '../../lib/script/sh.ts';
import { checkCopies, checkRollback, checkSuccess, isWorking, watchSpread } from './rollback/invariants.ts';
import { type Fault, type Machine, type RoleName, roles } from './rollback/machine.ts';
import { type Action, firstProject, type RunRequest, runRoles, startDeployed } from './rollback/run.ts';

const count = Number(process.env['KONVERGE_HISTORIES'] ?? 80);
const seed = Number(process.env['KONVERGE_SEED'] ?? 1);
const maxRuns = 6;

const weighted = <const T>(...choices: readonly (readonly [T, number])[]) =>
  fc.oneof(...choices.map(([value, weight]) => ({ arbitrary: fc.constant(value), weight })));
const sometimes = <T>(percent: number, arbitrary: fc.Arbitrary<T>) =>
  fc.oneof({ arbitrary, weight: percent }, { arbitrary: fc.constant(undefined), weight: 100 - percent });
const anyRole = fc.constantFrom(...roles);
const anyHost = fc.nat(2);

const steps = fc.record({
  /** How many runs of the previous history to drop first. */
  back: weighted([0, 12], [1, 5], [2, 2], [maxRuns, 1]),
  actions: fc.record({
    blog: fc.constantFrom<Action>('reloadOn', 'restartOn'),
    shop: fc.constantFrom<Action>('reloadOn', 'restartOn'),
  }),
  edit: sometimes(25, fc.record({ host: anyHost, role: anyRole })),
  fault: sometimes(15, fc.record({ host: anyHost, kind: fc.constantFrom<Fault>('read-only', 'cannot-start') })),
  repairs: fc.boolean(),
  change: sometimes(
    65,
    fc.record({
      role: weighted(['blog', 1], ['shop', 2]),
      keepsOther: weighted([false, 4], [true, 1]),
      kind: weighted(['good', 3], ['broken', 4], ['crash', 2], ['invalid', 1], ['revert', 1]),
    }),
  ),
  only: sometimes(15, anyRole),
  kill: sometimes(
    55,
    fc.record({
      after: fc.oneof({ arbitrary: fc.integer({ min: 1, max: 6 }), weight: 3 }, { arbitrary: fc.nat(18), weight: 1 }),
      isInScript: fc.boolean(),
    }),
  ),
  /** The hosts from the fastest to the slowest, and the exceptions to that order. */
  order: fc.shuffledSubarray([0, 1, 2], { minLength: 3 }),
  picks: fc.array(weighted([0, 6], [1, 1], [2, 1]), { minLength: 30, maxLength: 30 }),
});
type Step = typeof steps extends fc.Arbitrary<infer T> ? T : never;

interface History {
  readonly log: readonly string[];
  readonly contents: Readonly<Record<RoleName, string>>;
  readonly lastGood: Readonly<Record<RoleName, string>>;
  readonly actions: RunRequest['actions'];
  readonly faults: readonly (Fault | undefined)[];
  /** Whether its last run was complete, with good contents and without faults, and has failed all the same. */
  readonly isStuck: boolean;
}

const start: History = { ...firstProject, lastGood: firstProject.contents, log: [], faults: [], isStuck: false };

/** Makes the manual edit, and sets the faults. Returns the lines for the log. */
async function disturb(machines: readonly Machine[], { edit, fault, repairs }: Step, id: number) {
  const log: string[] = [];
  for (const [i, machine] of machines.entries()) {
    const next = fault?.host === i ? fault.kind : repairs ? undefined : machine.fault();
    if (next !== machine.fault()) log.push(`${machine.name}: ${next ?? 'repaired'}`);
    await machine.setFault(next);
  }
  if (edit === undefined) return log;

  // People correct the host that an interrupted run has left.
  const machine = machines.find((each) => each.hasSavedState()) ?? machines[edit.host];
  const role = roles.find((each) => machine.file(each) !== machine.working(each)) ?? edit.role;
  if (machine.fault() !== undefined) return log;

  const content = `hotfix ${role} ${id}`;
  await machine.shell(sh`echo ${content} >/opt/${role}.conf; rm -f /srv/${role}.works
! systemctl ${edit.host === 0 ? 'restart' : 'reload-or-restart'} || cp /opt/${role}.conf /srv/${role}.works`);
  return [...log, `${machine.name}: edit to ${content}`];
}

function changeProject(parent: History, { change, actions }: Step, id: number) {
  const project = { ...parent, actions: parent.log.length === 0 ? actions : parent.actions };
  if (change === undefined) return project;

  const { role, kind, keepsOther } = change;
  const content = kind === 'revert' ? parent.lastGood[role] : `${kind} ${role} ${id}`;
  const lastGood = kind === 'good' ? { ...parent.lastGood, [role]: content } : parent.lastGood;
  return { ...project, contents: { ...(keepsOther ? parent.contents : parent.lastGood), [role]: content }, lastGood };
}

async function extend(machines: readonly Machine[], parent: History, step: Step, id: number) {
  const log = [...parent.log, ...(await disturb(machines, step, id))];
  const project = changeProject(parent, step, id);
  const hadSavedState = machines.some((machine) => machine.hasSavedState());
  const violations = new Set<string>();

  const checkSpread = watchSpread(machines);
  let trips = 0;
  const request: RunRequest = {
    ...project,
    roles: step.only === undefined ? roles : [step.only],
    kill: step.kill,
    select(waiting) {
      const sorted = step.order.map((i) => machines[i]).filter((machine) => waiting.includes(machine));
      return sorted[step.picks[trips++ % step.picks.length] % sorted.length];
    },
    afterTrip(machine) {
      for (const text of [...checkSpread(machine), ...roles.flatMap((role) => checkCopies(machine, role))])
        violations.add(text);
    },
  };
  const { events, failedHosts, isKilled } = await runRoles(machines, request);

  for (const machine of isKilled ? [] : machines) {
    const found = failedHosts.has(machine.name) ? checkRollback(machine, events) : checkSuccess(machine, request);
    for (const text of found) violations.add(text);
  }

  const isGood = !isKilled && step.only === undefined && roles.every((role) => isWorking(project.contents[role]));
  const faults = machines.map((machine) => machine.fault());
  const isFaultless = faults.every((fault) => fault === undefined);
  const isStuck = isGood && isFaultless && failedHosts.size > 0;
  if (isStuck && parent.isStuck) violations.add('two runs with good contents do not repair the hosts');

  const isAnotherFailed = machines.some((machine) => machine.fault() === undefined && failedHosts.has(machine.name));
  if (isGood && !hadSavedState && !faults.includes('cannot-start') && isAnotherFailed)
    violations.add('the fault of one host fails another');

  const errors = events.flatMap((event) =>
    event.type === 'host-failed' ? `${event.host}: ${event.error.message}` : [],
  );
  const declared = request.roles.map((role) => `${project.contents[role]} (${project.actions[role]})`).join(', ');
  const result = isKilled ? `killed ${JSON.stringify(step.kill)}` : errors.join(' | ') || 'ok';
  const states = machines.map(
    (each) => `${each.name}: ${roles.map((role) => `${each.file(role)}/${each.loaded(role)}`).join()}`,
  );
  log.push(`run ${declared}: ${result}`, `  file/loaded: ${states.join('; ')}`);

  const history: History = { ...project, log, faults, isStuck };
  return { history, violations, isKilled, hasRollback: events.some(({ type }) => type === 'rollback') };
}

test(`${count} histories keep the invariants (KONVERGE_SEED=${seed})`, {
  timeout: 300_000 + count * 5000,
}, async () => {
  const machines = await startDeployed(3);
  const path = [start];
  await Promise.all(machines.map((machine) => machine.save(0)));

  /** The shortest history for each kind of violation. */
  const examples = new Map<string, readonly string[]>();
  const seen = { kills: 0, rollbacks: 0 };
  let isCurrent = true;

  for (const [id, step] of (await fc.sample(steps, { seed, numRuns: count, unbiased: true })).entries()) {
    // Most of what can go wrong follows an interrupted change.
    const isInterrupted = isCurrent && machines.some((machine) => machine.hasSavedState());
    const back = path.length > maxRuns ? 1 + (id % maxRuns) : isInterrupted ? 0 : step.back;
    const slot = Math.max(0, path.length - 1 - back);
    if (!isCurrent || slot < path.length - 1) {
      await Promise.all(machines.map((machine) => machine.restore(slot)));
      await Promise.all(machines.map((machine, i) => machine.setFault(path[slot].faults[i])));
    }
    path.length = slot + 1;

    const { history, violations, isKilled, hasRollback } = await extend(machines, path[slot], step, id + 1);
    seen.kills += Number(isKilled);
    seen.rollbacks += Number(hasRollback);

    for (const violation of violations) {
      const [kind] = violation.split(':');
      const example = [...history.log, violation];
      if (example.length < (examples.get(kind)?.length ?? Infinity)) examples.set(kind, example);
    }

    // What follows a violation would only repeat it.
    isCurrent = violations.size === 0;
    if (!isCurrent) continue;
    path.push(history);
    await Promise.all(machines.map((machine) => machine.save(slot + 1)));
  }

  expect([...examples.values()].map((lines) => lines.join('\n')).join('\n\n')).toBe('');
  expect(Math.min(seen.kills, seen.rollbacks)).toBeGreaterThan(count / 10);
});
