import { afterAll, expect, it } from 'vitest';
import { kubectl } from '../e2e/leaving.ts';
import { changed, on, playbook, site } from '../e2e/site.ts';
import { hostNames, hosts } from '../lab/layout.ts';

/** Kubelets of a cluster that stands get other settings, and certificates that the cluster has signed. */

const settings = ['-e', 'kubeadm.kubelet.maxPods=90', '-e', 'kubeadm.kubelet.serverTLSBootstrap=true'];
const well = { code: 0, failures: [] };
const capacity = (): string => kubectl("get nodes -o 'jsonpath={.items[*].status.capacity.pods}'");
const served = (name: keyof typeof hosts): string =>
  on('mn01', `curl -s --cacert /etc/kubernetes/pki/ca.crt https://${hosts[name].address}:10250/healthz; echo " $?"`);

afterAll(() => {
  // What is taken out of the vars stays in a kubelet: it is set back by name.
  const back = ['-e', 'kubeadm.kubelet.maxPods=110', '-e', 'kubeadm.kubelet.serverTLSBootstrap=false'];
  site('--tags', 'kubelet-config', ...back);
  // A kubelet keeps what it was given, and would not ask again.
  for (const name of hostNames) on(name, 'rm -f /var/lib/kubelet/pki/kubelet-server-*');
});

it('at first they show certificates of nobody', () => {
  expect(hostNames.map(served)).toEqual(hostNames.map(() => '60'));
  expect(capacity()).toBe('110 110 110 110 110');
});

it('--check lists what the run then does', () => {
  const predicted = site('--check', ...settings);
  const run = site(...settings);
  expect(run).toMatchObject(well);
  expect(changed(run)).toEqual(changed(predicted));
});

it('every kubelet is set so, shows who it is, and still serves logs', () => {
  expect(capacity()).toBe('90 90 90 90 90');
  expect(hostNames.map(served)).toEqual(hostNames.map(() => expect.stringMatching(/ 0$/)));
  expect(kubectl('-n kube-system logs --tail 1 etcd-mn03')).not.toBe('');
  expect(changed(site(...settings))).toEqual([]);
});

it('a request in the name of another is not granted', () => {
  const request = `openssl req -new -newkey rsa:2048 -nodes -keyout /dev/null -subj /O=system:nodes/CN=system:node:wn01 -addext subjectAltName=DNS:api.lab.internal 2>/dev/null | base64 -w0`;
  const csr =
    '{"apiVersion":"certificates.k8s.io/v1","kind":"CertificateSigningRequest","metadata":{"name":"forged"},"spec":{"signerName":"kubernetes.io/kubelet-serving","usages":["digital signature","server auth"],"request":"%s"}}';
  on(
    'wn01',
    `apt-get install -y openssl >/dev/null 2>&1; printf '${csr}' "$(${request})" | kubectl --kubeconfig /etc/kubernetes/kubelet.conf create -f -`,
  );
  const run = playbook('playbooks/site.ts', '--tags', 'kubelet-serving', ...settings);
  expect(kubectl("get csr forged -o 'jsonpath={.status}'")).toBe('{}');
  expect(run.stdout).toContain('wn01 asks for a certificate in the name of api.lab.internal');
  kubectl('delete csr forged');
});
