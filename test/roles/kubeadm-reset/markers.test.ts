import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { markerDir, restoreMarker, rotationMarker } from '../../../kube/paths.ts';
import { operations } from '../../../kube/unfinished.ts';
import { rollbackDir } from '../../../lib/internal.ts';
import { kubeadmReset } from '../../../roles/kubeadm-reset/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';

const member = host('et01', '10.0.0.31', 'etcd');
const external = { endpoints: ['https://10.0.0.31:2379'], caFile: '/e/ca', certFile: '/e/crt', keyFile: '/e/key' };

test.each([true, false])('a reset ends every unfinished operation; of the whole cluster: %s', async (givenUp) => {
  const files = Object.fromEntries(operations.map(({ marker }) => [marker, '']));
  const hosts = fakeHosts({ hosts: [...inventory, member], state: { files }, answer: () => '' });
  const said = (await hosts.run(kubeadmReset({ ...clusterInput({}), etcd: { external }, givenUp }), 'mn01')).said();
  for (const { marker } of operations)
    expect(said).toContain(`mn01: absent ${marker.startsWith(markerDir) ? markerDir : marker}`);
  expect(said.filter((line) => line.includes('et01'))).toEqual(
    (givenUp ? [restoreMarker, rotationMarker] : []).map((path) => expect.stringContaining(`absent ${path}`)),
  );
});

test('a reset removes the copies of an interrupted rollback', async () => {
  const copies = ['kubelet.service', 'haproxy.service', 'keepalived.service'].map(rollbackDir);
  const files = Object.fromEntries(copies.map((path) => [`${path}/entries`, '']));
  const hosts = fakeHosts({ hosts: inventory, state: { files }, answer: () => '' });
  const said = (await hosts.run(kubeadmReset({ ...clusterInput({}), givenUp: true }), 'mn01')).said();
  expect(said).toEqual(expect.arrayContaining(copies.map((path) => `mn01: absent ${path}`)));
});
