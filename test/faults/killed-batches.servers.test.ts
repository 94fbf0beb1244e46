/* evidence
needs: no lab
covers: [lib/engine/ensure-steps, lib/engine/undeclared, lib/resources/records, applications/database-data/batch.ts]
proves:
  Each kind of batch, killed at random steps, with its records and handlers: hosts without a cluster
*/

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { onChange, sh } from '../../lib/index.ts';
import { recordsProbe } from '../../lib/resources/records/store.ts';
import { seed } from '../fuzz/property.ts';
import { role } from '../lib/engine/undeclared/project.ts';
import { type Kind, kinds } from './killed-batches/kinds.ts';
import { type Kill, playbookOn, victims } from './killed-batches/runs.ts';

/** For each kind and victim, so many kills must leave a state between the first and the last. */
const partialKills = Math.ceil(Number(process.env['KONVERGE_RUNS']) / 2000);

const filePrograms = ['mkdir', 'chmod', 'chown', 'sync', 'mv', 'rm'];
const handledDir = '/run/handled';

async function open(kind: Kind) {
  const host = await kind.open();
  const start = await playbookOn(host, [...kind.programs, ...filePrograms]);
  const observe = () => host.sh(kind.observe);
  const reset = () => host.sh(sh`${kind.reset}; rm -rf /var/lib/konverge ${handledDir}; mkdir ${handledDir}`);

  /** Each resource has a handler, which saves the state that it sees. */
  function run(kill?: Kill) {
    const resources = kind.resources();
    const handlers = resources.map((resource, i) =>
      onChange(`handler ${i}`, { of: [resource], run: sh`sh -c ${kind.observe.text} >${handledDir}/${i}` }),
    );
    return start(role('test', resources, handlers), kill);
  }

  async function readResult() {
    const handled = (await host.sh(sh`ls ${handledDir}`)).match(/\d+/g) ?? [];
    const records = await host.read(recordsProbe('playbooks'));
    const entries = [...records.values()].flatMap((record) => record.entries);
    return {
      state: await observe(),
      seenByHandlers: Object.fromEntries(
        await Promise.all(handled.map(async (i) => [i, await host.sh(sh`cat ${handledDir}/${i}`)])),
      ),
      record: Object.fromEntries(
        entries.map((entry) => [`${entry.type} ${entry.name.replace(/^SHA\S+ /, '')}`, entry]),
      ),
    };
  }
  return { observe, reset, addOld: () => host.sh(kind.addOld), run, readResult };
}

test.for(Object.entries(kinds))(`%s, with seed ${seed}`, async ([, kind]) => {
  const { observe, reset, addOld, run, readResult } = await open(kind);
  await reset();
  await addOld();
  const initial = await observe();
  const { errors, steps } = await run();
  const expected = await readResult();

  expect(errors).toEqual([]);
  expect
    .soft(Object.fromEntries(Object.entries(expected.record).map(([title, { origin }]) => [title, origin])))
    .toEqual(kind.origins);
  const notifying = kind
    .resources()
    .flatMap(({ kind: type, id }, i) => (kind.silent?.includes(`${type} ${id}`) ? [] : i));
  expect.soft(expected.seenByHandlers).toEqual(Object.fromEntries(notifying.map((i) => [i, expected.state])));

  /** Returns the state at the kill. */
  async function killAt(victim: Kill['victim'], step: number): Promise<string> {
    let state = '';
    const killed = await run({ victim, step, atStep: async () => (state = await observe()) });
    expect.soft(killed.errors, `${victim} at step ${step}`).toEqual(victim === 'script' ? [] : ['killed']);
    return state;
  }

  async function expectRecovery(where: string): Promise<void> {
    expect.soft((await run()).errors, where).toEqual([]);
    expect.soft(await readResult(), where).toEqual(expected);
    expect.soft(await run(), `${where}, third run`).toMatchObject({ errors: [], changed: [] });
  }

  // Somebody else creates an item that the killed run has recorded, but not reached.
  await reset();
  await killAt('both', 1);
  await addOld();
  await expectRecovery('an item that was added after the kill');

  const all = Array.from({ length: steps }, (_, i) => i + 1);
  const orders = await fc.sample(fc.shuffledSubarray(all, { minLength: steps }), { seed, numRuns: victims.length });
  for (const [i, victim] of victims.entries()) {
    let partial = 0;
    for (const step of orders[i] ?? []) {
      await reset();
      await addOld();
      expect(await observe()).toBe(initial);
      if (![initial, expected.state].includes(await killAt(victim, step))) partial += 1;
      await expectRecovery(`${victim} at step ${step} of ${steps}`);
      if (partial === partialKills) break;
    }
    expect(partial, `kills of ${victim} that left the work partly done`).toBeGreaterThan(0);
  }
});
