import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { HostOrder } from '../../../../lib/engine/rollback/host-order.ts';
import { createTurns } from '../../../../lib/engine/rollback/turns.ts';
import { allPendingProbe, stateName } from '../../../../lib/resources/rollback/pending.ts';
import { listStateNames } from '../../../../lib/resources/rollback/with-rollback.ts';

/** Returns the state of a group whose service has, or has not, been told to load a change. */
const unconfirmed = (group: string, isLoaded = true) =>
  allPendingProbe().parse(
    Buffer.from(`group=/state/${stateName(group)}
entry=service
${isLoaded ? 'applied=yes' : ''}
ActiveState=active
entry=file
applied=yes
`),
  );

function setUp(states: Record<string, ReturnType<typeof unconfirmed>>) {
  const order = new HostOrder();
  const hosts = Object.fromEntries(Object.keys(states).map((host) => [host, order.follow(host, 'play', ['web'])]));
  for (const [host, pending] of Object.entries(states)) {
    hosts[host].setConnected(pending);
    hosts[host].setRunning(true);
  }

  /** Starts to wait, and returns a function that tells the outcome so far. */
  function wait(host: string, group = 'app', needsTrial = () => true) {
    let outcome = 'waits';
    void order
      .waitForUnconfirmed({ host, role: 'web' }, { host, group }, needsTrial)
      .then((failed) => (outcome = failed ?? 'goes'));
    return async () => {
      for (let i = 0; i < 10; i++) await setImmediate();
      return outcome;
    };
  }
  return { order, hosts, wait };
}

test('a loaded change goes before a written one, and that before a host without any', async () => {
  const { order, wait } = setUp({ clean: [], written: unconfirmed('app', false), loaded: unconfirmed('app.service') });
  const waits = ['clean', 'written', 'loaded'].map((host) => wait(host));
  const outcomes = () => Promise.all(waits.map((outcome) => outcome()));

  expect(await outcomes()).toEqual(['waits', 'waits', 'goes']);
  order.confirm('loaded', listStateNames('app'));
  expect(await outcomes()).toEqual(['waits', 'goes', 'goes']);
  order.confirm('written', listStateNames('app'));
  expect(await outcomes()).toEqual(['goes', 'goes', 'goes']);
});

test('hosts of one rank go in the order of their names, but only until the change has passed its trial', async () => {
  const { order, wait } = setUp({ c: unconfirmed('app'), b: unconfirmed('app'), a: unconfirmed('app') });
  let needsTrial = true;
  const waits = ['a', 'b', 'c'].map((host) => wait(host, 'app', () => needsTrial));
  const outcomes = () => Promise.all(waits.map((outcome) => outcome()));

  expect(await outcomes()).toEqual(['goes', 'waits', 'waits']);
  needsTrial = false;
  order.confirm('a', listStateNames('app'));
  expect(await outcomes()).toEqual(['goes', 'goes', 'goes']);
});

test('a passed trial releases a host of the same rank, also if the first one keeps other changes', async () => {
  const { order } = setUp({ a: unconfirmed('app'), b: unconfirmed('app') });
  const turns = createTurns(order);
  const take = (host: string) => turns.startRole(host, 'web').take({ host, group: 'app', change: 'new' });

  const second = take('b');
  const endTrial = await take('a');
  endTrial('passed');
  expect(await Promise.race([second.then(() => 'goes'), setImmediate('waits')])).toBe('goes');
});

test('a host that only wins a tie, and fails before its group, stops no other', async () => {
  const { hosts, wait } = setUp({ a: unconfirmed('app'), b: unconfirmed('app') });
  const outcome = wait('b');
  hosts['a'].fail();
  hosts['a'].setRunning(false);
  expect(await outcome()).toBe('goes');
});

test('a failure of the group that its role has caught stops no other host', async () => {
  const { order, wait } = setUp({ second: [] });
  const first = order.follow('first', 'play', ['shop', 'other', 'web']);
  first.setConnected(unconfirmed('app'));
  first.setRunning(true);
  const outcome = wait('second');

  order.reject('first', listStateNames('app'));
  first.finishRole();
  first.fail();
  first.setRunning(false);
  expect(await outcome()).toBe('goes');
});

test.each([
  [true, 'first'],
  [false, 'goes'],
])('the failure of the first host stops the others only if its change was loaded: %s', async (isLoaded, expected) => {
  const { hosts, wait } = setUp({ first: unconfirmed('app', isLoaded), second: [] });
  const outcome = wait('second');
  hosts['first'].fail();
  hosts['first'].setRunning(false);
  expect(await outcome()).toBe(expected);
});

test('nobody waits for another group, for a host without a slot, or for one that has finished the role', async () => {
  const { hosts, wait } = setUp({
    other: unconfirmed('db'),
    queued: unconfirmed('app'),
    done: unconfirmed('app'),
    own: [],
  });
  hosts['queued'].setRunning(false);
  const outcome = wait('own');
  expect(await outcome()).toBe('waits');
  hosts['done'].finishRole();
  expect(await outcome()).toBe('goes');
});

test('two hosts that go first in different groups do not wait for each other', async () => {
  const { wait } = setUp({ a: unconfirmed('app'), b: unconfirmed('db') });
  const [a, b] = [wait('a', 'db'), wait('b', 'app')];
  expect([await a(), await b()]).toEqual(['waits', 'goes']);
});

test('a host that is still connecting is waited for', async () => {
  const { order, wait } = setUp({ fast: [] });
  const slow = order.follow('slow', 'play', ['web']);
  const outcome = wait('fast');
  expect(await outcome()).toBe('waits');

  slow.setConnected(unconfirmed('app'));
  slow.setRunning(true);
  expect(await outcome()).toBe('waits');
  order.confirm('slow', listStateNames('app'));
  expect(await outcome()).toBe('goes');
});

test.each([
  ['db', 'goes'],
  ['app', 'first'],
])('a failure in an earlier role stops the others only if its group shares the state: %s', async (group, expected) => {
  const { order, wait } = setUp({ second: [] });
  const first = order.follow('first', 'play', ['base', 'web']);
  first.setConnected(unconfirmed('app'));
  first.setRunning(true);
  const outcome = wait('second');

  order.reject('first', listStateNames(group));
  first.fail();
  first.setRunning(false);
  expect(await outcome()).toBe(expected);
});
