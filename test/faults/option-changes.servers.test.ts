/* evidence
needs: no lab
covers: [lib/resources]
proves:
  Changing each option of a resource: hosts without a cluster
*/

import { beforeAll, beforeEach, expect, test } from 'vitest';
import { sh, tasks } from '../../lib/index.ts';
import { fakeFacts, host as hostView } from '../../lib/testing/hosts.ts';
import { realHosts } from '../../lib/testing/test-hosts.ts';
import { machine } from '../lib/resources/machine.ts';
import { sessionOn } from '../support/resource-harness.ts';
import { createFixtures, serveArchives } from './option-changes/fixtures.ts';
import { walks } from './option-changes/index.ts';
import { compareSnapshots, takeSnapshot } from './option-changes/snapshot.ts';
import { activityLog, type Difference, type OptionChange, type Walk } from './option-changes/walk.ts';

// One host gets the old declaration and then the new one, and a second host gets them in the other order. Each must end
// as the other began. test/architecture/option-changes.sandbox.test.ts checks that every resource and option has a case.

beforeAll(createFixtures);
beforeEach(serveArchives);

const view = hostView('web1', '192.0.2.11');

async function newHost(walk: Walk, change: OptionChange) {
  const box = await (walk.host ?? machine)();
  await box.sh(sh`install -m 666 /dev/null ${activityLog}`);
  for (const script of [walk.prepare, change.prepare]) if (script !== undefined) await box.sh(script);

  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', box.environment, view.name),
    facts: fakeFacts(view, 'debian'),
  }));

  return {
    sh: (script) => box.sh(script),
    snapshot: () => takeSnapshot(box, walk),
    async run(options, check = false) {
      const step = tasks('demo', ({ ensure }) => ensure(walk.declare(options)));
      const { appliedChanges, notes, undeclared = [] } = await hosts.run(step, view.name, { check, playbook: 'site' });
      return {
        changes: appliedChanges.flatMap(({ name, changes }) => changes.map(({ path }) => `${name}: ${path}`)),
        notes: [...notes, ...undeclared.map((item) => `undeclared ${JSON.stringify(item)}`)],
      };
    },
  };
}

async function expectChange(title: string, walk: Walk, host, options, fresh, allowed: Difference | undefined) {
  if (walk.meanwhile !== undefined) await host.sh(walk.meanwhile);
  const before = await host.snapshot();
  await host.sh(sh`: >${activityLog}`);

  if (allowed !== undefined && 'error' in allowed) {
    await expect(host.run(options), `${title}: the error`).rejects.toThrow(allowed.error);
    expect.soft(compareSnapshots(await host.snapshot(), before), `${title}: after the error`).toEqual([]);
    return;
  }

  if (allowed !== undefined && 'fault' in allowed) {
    for (const run of ['first', 'second'])
      await expect(host.run(options), `${title}: the ${run} run`).rejects.toThrow(allowed.fault);
    return;
  }

  const predicted = await host.run(options, true);
  const { changes, notes } = await host.run(options);
  const after = await host.snapshot();
  const activity = (await host.sh(sh`cat ${activityLog}`)).split('\n');
  const unlisted = [...changes, ...activity].filter((text) => !predicted.changes.join('\n').includes(text));
  expect.soft(unlisted, `${title}: what --check did not list`).toEqual([]);
  if (changes.length === 0) expect.soft(compareSnapshots(after, before), `${title}: unreported changes`).toEqual([]);
  expect.soft((await host.run(options)).changes, `${title}: the second run`).toEqual([]);

  const differences = compareSnapshots(after, fresh);
  if (allowed !== undefined) expect.soft(differences, `${title}: the allowed difference is gone`).not.toEqual([]);
  if (allowed !== undefined && 'note' in allowed) expect.soft(notes.join('\n'), title).toMatch(allowed.note);
  else
    expect
      .soft(
        differences.filter((line) => !allowed?.only.test(line)),
        `${title}, with the notes [${notes}]`,
      )
      .toEqual([]);
}

async function expectBothChanges(walk: Walk, option: string, change: OptionChange) {
  const oldOptions = { ...walk.base, ...change.with };
  const newOptions = { ...oldOptions, ...change.and, [option]: change.to };
  const [first, second] = [await newHost(walk, change), await newHost(walk, change)];

  await first.run(oldOptions);
  const failure = await second.run(newOptions).then(() => '', String);
  expect(failure, 'the error of a new host').toMatch(change.failsNewHost ?? /^$/);

  const [withOld, withNew] = [await first.snapshot(), await second.snapshot()];
  const effect = compareSnapshots(withNew, withOld);
  expect
    .soft(effect.length === 0, `whether two new hosts are equal [${effect.join()}]`)
    .toBe(change.hasNoEffect === true);

  await expectChange('forward', walk, first, newOptions, withNew, change.forward ?? change.both);
  if (failure === '') await expectChange('back', walk, second, oldOptions, withOld, change.back ?? change.both);
}

const listCases = (name: string, walk: Walk) =>
  Object.entries(walk.options).flatMap(([option, changes]) =>
    typeof changes === 'string'
      ? []
      : [changes].flat().map((change, i) => [name, option, i + 1, walk, change] as const),
  );

const cases = Object.entries(walks).flatMap(([name, walk]) => (typeof walk === 'string' ? [] : listCases(name, walk)));

test.each(cases)('%s %s %i', (_name, option, _number, walk, change) => expectBothChanges(walk, option, change));
