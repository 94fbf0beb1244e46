/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [commands/change-nodes, commands/rotate-ca, kube/certificates, kube/control-plane, kube/endpoint,
   playbooks/change-nodes.ts, playbooks/rotate-ca.ts]
proves:
  Rotation of the CAs without a failed request: cluster with stubs
  New addresses of nodes without a failed request: cluster with stubs
*/

import { expect, it } from 'vitest';
import {
  expectConverged,
  expectWorkingCluster,
  healthyMembers,
  kubectlIn,
  nodeStates,
  run,
  statusOf,
} from '../e2e/cluster.ts';
import { changed, lab, ssh } from '../e2e/site.ts';
import { busyboxImage, groups, network } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import type { Shape } from '../lab/shape.ts';
import { hostsOf } from '../lab/shape.ts';
import { withApiClient } from './api-client.ts';
import { confirmed, moveHosts, readAdmin, refusalOf, runWithKills, statusWith } from './in-place.ts';

// Without the delay, a pod's new connection can reach a stopped API server before kube-proxy has dropped it.
const kubeadm = { ...overrides.kubeadm, apiServerExtraArgs: { 'shutdown-delay-duration': '5s' } };
const shape: Shape = { ...groups, vars: { cluster: { name: 'lab', endpoint: { vip: network.vip } }, kubeadm } };
const outside = 'xn05';
const kubectl = (args: string): string => kubectlIn(shape, args.split(' '));

/** Like client-go, the pod reads the CA when it starts, and the token again and again. It uses the node's curl. */
const call = `cd /var/run/secrets/kubernetes.io/serviceaccount; cp ca.crt /host/run/$HOSTNAME.crt
while sleep 0.5; do
  echo "$(chroot /host curl -s -m 5 -o /dev/null -w '%{http_code} %{errormsg}' --cacert /run/$HOSTNAME.crt \\
    -H "Authorization: Bearer $(cat token)" https://$KUBERNETES_SERVICE_HOST/api) $(date +%T)"
done`;

function startPod(): void {
  const container = {
    name: 'client',
    image: busyboxImage,
    command: ['sh', '-c', call],
    volumeMounts: [{ name: 'host', mountPath: '/host' }],
  };
  const spec = {
    nodeName: 'wn02',
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [{ name: 'host', hostPath: { path: '/' } }],
  };
  kubectl('delete pod api-user --ignore-not-found');
  kubectlIn(
    shape,
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'api-user' }, spec }),
  );
  kubectl('wait --for=condition=Ready --timeout=120s pod/api-user');
}

/** The pod starts, and the client outside gets its kubeconfig, just before the operation. */
async function expectNoFailedRequest(title: string, operation: () => unknown): Promise<void> {
  startPod();
  const login = { server: `https://${network.vip}:8443`, ...readAdmin('mn01') };
  expect.soft((await withApiClient({ on: outside, login }, title, operation)).failed).toEqual([]);
  const calls = kubectl('logs api-user').split('\n');
  process.stdout.write(`${title}: ${calls.length} requests of the pod\n`);
  expect.soft(calls.filter((line) => !line.startsWith('200 '))).toEqual([]);
}

it('site builds a cluster of five nodes', () => {
  lab('reset', outside, ...hostsOf(shape));
  expect(run(shape, 'site').recap).toHaveLength(5);
  ssh(outside, 'apt-get update && apt-get install -y curl');
  ssh(outside, 'cat >old-admin.pem', readAdmin('mn01').client);
});

it('the first stage fails no request although it is killed seven times', { timeout: 30 * 60_000 }, async () => {
  const kills = [
    /^mn02 .*new\/ca\.key/,
    /^mn01 .*CA files/,
    /^mn02 .*in-use/,
    /^mn01 .*certificates kubeadm/,
    /^mn03 .*CA files/,
    /^wn01 .*kubelet-client/,
    /kube-proxy/,
  ];
  await expectNoFailedRequest('rotate-ca', () => runWithKills(shape, kills, 'rotate-ca'));
});

it('between the stages, status explains, site refuses, and --finish lists the old pod', () => {
  expect(changed(run(shape, 'rotate-ca', ...confirmed))).toEqual([]);
  expect(statusOf(shape).findings.join()).toContain('waits for its last stage');
  expect(refusalOf(shape, 'site')).toContain('the rotation of the CAs has not finished');
  expect(refusalOf(shape, 'rotate-ca', '--finish', ...confirmed)).toContain('key: Pod default/api-user"');
});

it('the last stage fails no request although it is killed three times, and the old admin is rejected', async () => {
  const old = ssh(outside, 'cat old-admin.pem');
  const oldLogins = () => shape.controlPlane.map((host) => statusWith(host, '--cert /run/input', old));
  expect(oldLogins()).toEqual(['200', '200', '200']);
  const kills = [/^mn02 .*certificates kubeadm/, /^mn02 .*CA files/, /^mn02 .*rotate-ca\.unfinished/];
  await expectNoFailedRequest('rotate-ca --finish', () => runWithKills(shape, kills, 'rotate-ca', '--finish'));
  expect(oldLogins()).toEqual(['401', '401', '401']);
  expect(changed(run(shape, 'rotate-ca', '--finish', ...confirmed))).toEqual([]);
  expectConverged(shape);
});

const moved: Shape = { ...shape, moved: ['mn01', 'wn01'] };

it('the holder of the virtual IP and a worker change their addresses, and no request fails', async () => {
  await expectNoFailedRequest('change-nodes', async () => {
    run(shape, 'change-nodes', '--drain', 'mn01,wn01', ...confirmed);
    await moveHosts(moved);
    await runWithKills(moved, [/^mn01 .*manifests/], 'change-nodes');
  });
  expect(healthyMembers(moved)).toEqual(shape.controlPlane);
  expectWorkingCluster(moved, { from: 'wn01', to: 'wn02' });
  expectConverged(moved);
});

it('a worker joins under the new CA', () => {
  const grown: Shape = { ...moved, workers: [...groups.workers, outside] };
  run(grown, 'site');
  expect(nodeStates(grown)).toContain(`${outside} Ready`);
});
