import { expect, onTestFinished, test, vi } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import {
  findStalledFaults,
  limitWait,
  noStalledFaults,
  recordEarlierFaults,
} from '../../../kube/diagnosis/earlier-faults.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { trackChanges } from '../../../lib/engine/role-changes.ts';
import { tasks } from '../../../lib/index.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { answerByName } from '../../support/named-probes.ts';

const noNetwork = 'Node|wn01|False|reason:NetworkPluginNotReady';
const pod = (owner: string, ready: string, time: string) =>
  `Pod|kube-system|${owner}-x|wn01|${owner}|${ready}|2026-03-01T08:00:00Z|2026-03-01T${time}Z`;
const plugin = pod('calico-node', 'True', '08:00:00');
const crashing = pod('calico-node', 'False', '09:59:59');

test.each([
  ['a lost CNI configuration', [noNetwork, plugin], {}, ['kubectl -n kube-system delete pod calico-node-x'], 60],
  ['the same after a change', [noNetwork, plugin], { hasChanged: true }, [expect.stringContaining('delete pod')], 600],
  ['a crashing plugin', [noNetwork, crashing], {}, [expect.stringContaining('describe pod calico-node-x')], 60],
  ['a silent kubelet', ['Node|wn01|Unknown|stopped'], {}, [expect.stringContaining('journalctl')], 60],
  ['a crashing plugin after a change', [noNetwork, crashing], { hasChanged: true }, [], 600],
  ['a host that has just booted', [noNetwork, crashing, pod('kube-proxy', 'True', '09:58:00')], {}, [], 600],
  ['a plugin that has just started', [noNetwork, pod('calico-node', 'True', '09:59:50')], {}, [], 600],
  ['a Node that was Ready before the run', [noNetwork, plugin], { nodes: [] }, [], 600],
])(
  '%s',
  async (_, rows, {
    hasChanged = false,
    nodes = ['wn01'],
  }: { hasChanged?: boolean; nodes?: string[] }, fixes, seconds) => {
    resetProcessRun();
    let now = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
    onTestFinished(() => clock.mockRestore());
    function observe(): string {
      now += 30_000;
      return [...rows, 'Node|mn01|True|', 'Time|2026-03-01T10:00:00Z'].join('\n');
    }
    let stalled = noStalledFaults;
    const step = tasks('run', async (context) => {
      recordEarlierFaults({ nodes, pods: [] });
      if (hasChanged)
        trackChanges(() => {}).emit({
          type: 'resource',
          status: 'changed',
          host: 'wn01',
          role: 'a',
          kind: 'file',
          id: '/a',
          changes: [],
          ms: 0,
        });
      stalled = await findStalledFaults(context, { address: '127.0.0.1', port: 1 });
    });
    await fakeHosts({ hosts: inventory, answer: answerByName({ 'node-observation': observe }) }).run(step, 'mn01');
    expect([stalled.nodes.map(({ fix }) => fix), limitWait(stalled, 600)]).toEqual([fixes, seconds]);
  },
);
