import { expect, test } from 'vitest';
import { measureWorkers } from '../bench/nodes/worker-cluster.ts';

// The roles and the control-plane node's shell are real, and the worker is a stub. How often a wait repeats its call
// depends on the machine, so the upgrade's tight limit is that of its distinct calls.
test('a worker makes few calls to the control plane, none of which waits or lists all Nodes', async () => {
  const { join, drain } = await measureWorkers(1, 2);
  expect([...join.messages, ...drain.messages].filter((message) => !message.startsWith('note'))).toEqual([]);
  const never = { 'waits in the shell': 0, 'lists of all Nodes': 0 };
  expect(join.perWorker).toMatchObject({ calls: 8, 'kubectl runs': 2, ...never });
  expect(drain.perWorker).toMatchObject(never);
  // Two of them are needed only if a read finds a pod that is stopping or starting.
  expect(drain.perWorker['distinct calls']).toBeLessThanOrEqual(24);
  expect(drain.perWorker.calls).toBeLessThan(50);
}, 600_000);
