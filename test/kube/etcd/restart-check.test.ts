import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { assertEtcdCanRestart } from '../../../kube/etcd/state.ts';
import { tasks } from '../../../lib/index.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { answerByName } from '../../support/named-probes.ts';

/** Checks mn02 while mn01 is unreachable, and its member is or is not healthy. */
function check(isHealthy: boolean) {
  const members = inventory.slice(0, 3).map(({ name, address }, i) => ({
    ID: i + 1,
    name,
    peerURLs: [`https://${address}:2380`],
    clientURLs: [`https://${address}:2379`],
  }));
  const health = members.map(({ name, clientURLs }) => ({
    endpoint: clientURLs[0],
    health: isHealthy || name !== 'mn01',
  }));
  const output = { members: JSON.stringify({ members }), alarms: '{}', health: JSON.stringify(health) };
  const hosts = fakeHosts({ hosts: inventory, answer: answerByName({ 'etcd-state': output }, ['mn01']) });
  return hosts.run(
    tasks('restart', (context) => assertEtcdCanRestart(context, { controlPlaneGroup: 'controlPlane', apiPort: 6443 })),
    'mn02',
  );
}

test('etcd may not restart while the member of an unreachable host is down', async () => {
  await expect(check(false)).rejects.toThrow('it is down on mn01');
  await expect(check(true)).resolves.toBeDefined();
});
