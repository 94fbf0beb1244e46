/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [kube/kubelet, roles/kubelet-config, roles/kubelet-serving]
proves:
  Kubelet settings and serving certificates: cluster with stubs
*/

import { afterAll, expect, it } from 'vitest';
import { kubectl } from '../e2e/leaving.ts';
import { changed, playbook, site, ssh } from '../e2e/site.ts';
import { hostNames, hosts } from '../lab/layout.ts';

/** Reconfigures the kubelets of an existing cluster, and enables serving certificates signed by the cluster CA. */

const settings = ['-e', 'kubeadm.kubelet.maxPods=90', '-e', 'kubeadm.kubelet.serverTLSBootstrap=true'];
const succeeded = { code: 0, failures: [] };
const capacity = (): string => kubectl("get nodes -o 'jsonpath={.items[*].status.capacity.pods}'");
const requestHealthz = (name: keyof typeof hosts): string =>
  ssh('mn01', `curl -s --cacert /etc/kubernetes/pki/ca.crt https://${hosts[name].address}:10250/healthz; echo " $?"`);

afterAll(() => {
  site('--tags', 'kubelet-config');
  // A kubelet that still has its serving certificate would not request a new one.
  for (const name of hostNames) ssh(name, 'rm -f /var/lib/kubelet/pki/kubelet-server-*');
});

it('kubelets start with self-signed certificates and the pod limits of their groups', () => {
  expect(hostNames.map(requestHealthz)).toEqual(hostNames.map(() => '60'));
  expect(capacity()).toBe('110 110 110 150 150');
});

it('site makes the changes that --check listed', () => {
  const predicted = site('--check', ...settings);
  const run = site(...settings);
  expect(run).toMatchObject(succeeded);
  expect(changed(run)).toEqual(changed(predicted));
});

it('every kubelet has the new limit and a trusted certificate, and still serves logs', () => {
  expect(capacity()).toBe('90 90 90 90 90');
  expect(hostNames.map(requestHealthz)).toEqual(hostNames.map(() => expect.stringMatching(/ 0$/)));
  expect(kubectl('-n kube-system logs --tail 1 etcd-mn03')).not.toBe('');
  expect(changed(site(...settings))).toEqual([]);
});

it('a certificate request for a foreign name is not approved', () => {
  const request = `openssl req -new -newkey rsa:2048 -nodes -keyout /dev/null -subj /O=system:nodes/CN=system:node:wn01 -addext subjectAltName=DNS:api.lab.internal 2>/dev/null | base64 -w0`;
  const csr =
    '{"apiVersion":"certificates.k8s.io/v1","kind":"CertificateSigningRequest","metadata":{"name":"forged"},"spec":{"signerName":"kubernetes.io/kubelet-serving","usages":["digital signature","server auth"],"request":"%s"}}';
  ssh(
    'wn01',
    `apt-get install -y openssl >/dev/null 2>&1; printf '${csr}' "$(${request})" | kubectl --kubeconfig /etc/kubernetes/kubelet.conf create -f -`,
  );
  const run = playbook('playbooks/site.ts', '--tags', 'kubelet-serving', ...settings);
  expect(kubectl("get csr forged -o 'jsonpath={.status}'")).toBe('{}');
  expect(run.stdout).toContain('not approving the certificate request of wn01 for the name api.lab.internal');
  kubectl('delete csr forged');
});
