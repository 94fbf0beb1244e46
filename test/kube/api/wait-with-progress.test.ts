import { expect, test } from 'vitest';
import { waitForNodesReady, waitForRollout } from '../../../kube/api/waits.ts';
import type { Resource } from '../../../lib/index.ts';
import { localWriter, noPriorChanges, tempDir } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const api = { address: '127.0.0.1', port: 6443 };

/** Waits against a stub of kubectl that prints the next state at each call, and then repeats the last one. */
async function wait(resource: Resource<unknown>, states: readonly string[]): Promise<void> {
  const count = `${await tempDir()}/count`;
  const cases = states.map((state, i) => `${i === states.length - 1 ? '*' : i + 1}) printf '${state}\\n' ;;`);
  const kubectl = `echo >>${count}\ncase $(wc -l <${count}) in ${cases.join(' ')} esac`;
  const writer = localWriter('dash', { path: [await stubCommands({ kubectl })] });
  await resource.apply(writer, { satisfied: false }, noPriorChanges);
}

// With a timeout of zero, one check without progress ends the wait.
const rollout = waitForRollout({ namespace: 'kube-system', workloads: ['daemonset/a'], seconds: 0, fix: '' }, api);
/** The fields are: observed generation (of 2), updated pods and available pods (of 9). */
const daemonSet = (...states: readonly string[]) => states.map((state) => `DaemonSet/a,2,${state.replace(',', ',9,')}`);
const nodes = (...states: readonly string[]) =>
  states.map((state) =>
    state
      .split('')
      .map((ready, i) => `n${i}: Ready=${ready === 'y' ? 'True' : 'False'} r`)
      .join('\\n'),
  );

test.each([
  ['a rollout', rollout, daemonSet('1,9,9', '2,1,8', '2,2,8', '2,3,8', '2,4,8', '2,5,8', '2,9,9')],
  ['Nodes', waitForNodesReady(0, api), nodes('nnnn', 'ynnn', 'yynn', 'yyyn', 'yyyy')],
])('the timeout restarts with each progress of %s', async (_, resource, states) => {
  await expect(wait(resource, states)).resolves.toBeUndefined();
});

test.each([
  ['a stuck rollout', rollout, daemonSet('2,1,8', '2,2,8', '2,2,8', '2,2,8', '2,9,9'), /updated 2/],
  ['a pod that keeps crashing', rollout, daemonSet('2,9,7', '2,9,8', '2,9,7', '2,9,8', '2,9,9'), /available 8/],
  ['a Node that stays down', waitForNodesReady(0, api), nodes('yn', 'yn', 'yy'), /n1: Ready=False/],
])('%s times out', async (_, resource, states, output) => {
  await expect(wait(resource, states)).rejects.toMatchObject({
    code: 'TimedOut',
    details: { said: expect.stringMatching(output) },
  });
});

const tolerant = (...failedHosts: readonly string[]) =>
  waitForRollout({ namespace: 'kube-system', workloads: ['daemonset/a'], seconds: 0, fix: '', failedHosts }, api);
const withNode = (state: string, ready: string) => [`${daemonSet(state).join('')}\\nn1: Ready=${ready} r`];

test.each([
  ['a silent Node', waitForNodesReady(0, api, []), ['n0: Ready=True r\\nn1: Ready=Unknown r']],
  ['the Node of a failed host', waitForNodesReady(0, api, ['n1']), nodes('yn')],
  ['the pod of a silent Node', tolerant(), withNode('2,8,8', 'Unknown')],
  ['the pod of a failed host', tolerant('n1'), withNode('2,9,8', 'False')],
])('does not wait for %s', async (_, resource, states) => {
  await expect(wait(resource, states)).resolves.toBeUndefined();
});

test.each([
  ['a second pod', tolerant(), withNode('2,9,7', 'Unknown')],
  ['a pod on a Node that is starting', tolerant('n2'), withNode('2,9,8', 'False')],
  ['a pod although the failed host is Ready', tolerant('n1'), withNode('2,9,8', 'True')],
])('still waits for %s', async (_, resource, states) => {
  await expect(wait(resource, states)).rejects.toMatchObject({ code: 'TimedOut' });
});
