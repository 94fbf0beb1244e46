import { expect, test } from 'vitest';
import { redact } from '../../../lib/index.ts';
import { baseVars, loadFixture, loadProblems } from '../../support/inventory.ts';

const withVars = (text: string, file = '/host_vars/wn01.yaml') => ({ files: { [file]: text } });
const inAll = (text: string) => withVars(`${baseVars}${text}`, 'all.yaml');
const reserved = (cgroup: string, more = '') =>
  `kubeadm: { kubelet: { enforceNodeAllocatable: [pods, kube-reserved], kubeReservedCgroup: ${cgroup} } }\n${more}`;

test.each([
  [
    'kubeadm: { pods: { apiServer: { resources: { limits: { cpu: 200m } } } } }',
    'request 250m is above the limit 200m',
  ],
  ['kubeadm: { pods: { etcd: { resources: { requests: { memory: 1GB } } } } }', 'requests.memory'],
  ['kubeadm: { pods: { etcd: { resources: { requests: { ram: 1Gi } } } } }', 'is not a resource of a container'],
  ['kubeadm: { pods: { scheduler: { env: { "A B": c } } } }', 'is not the name of a variable'],
  ['coredns: { resources: { requests: { memory: 200Mi } } }', 'request 200Mi is above the limit 170Mi'],
  ['containerd: { limits: { LimitMEMLOCK: infinity } }', 'without the prefix Limit'],
  ['containerd: { limits: { MEMLOCK: unlimited } }', 'limits.MEMLOCK'],
  ['containerd: { slice: /kube.slice }', 'is not the name of a systemd slice'],
  ['containerd: { environment: { A: "b\\nExecStart=c" } }', 'contains a line break'],
  ['containerd: { environment: { HTTP_PROXY: "http://me:hunter2@proxy:3128" } }', 'has a password'],
  ['containerd: { environment: { HTTPS_PROXY: "socks5://me:hunter2@proxy:1080" } }', 'has a password'],
  ['containerd: { environment: { HTTPS_PROXY: "me:hunter2@proxy:1080" } }', 'has a password'],
  ['kubeadm: { pods: { apiServer: { env: { HTTPS_PROXY: "http://me:hunter2@proxy" } } } }', 'has a password'],
  ['kubeadm: { pods: { apiServer: { env: { A: "http://hunter2-0123456789@proxy" } } } }', 'or token'],
  ['kubeadm: { kubelet: { address: 192.168.10.100 } }', 'the address of the host'],
  ['kubeadm: { kubelet: { staticPodPath: "" } }', 'kubeadm writes the control-plane manifests'],
])('refuses %s', async (text, message) => {
  const problems = (await loadProblems(inAll(text))).join('\n');
  expect(problems).toContain(message);
  expect(problems).not.toContain('hunter2');
});

test.each([
  [inAll('kubeadm: { pods: { apiServer: { resources: { requests: { cpu: null }, limits: { cpu: 0.2 } } } } }'), ''],
  [inAll('kubeadm: { kubelet: { clusterDNS: [172.16.0.3, 172.16.0.4] } }'), ''],
  [inAll('kubeadm: { kubeletExtraArgs: { cluster-dns: 172.16.0.3 } }'), ''],
  [inAll('kubeadm: { kubelet: { clusterDNS: [10.0.0.53] } }'), 'pods cannot resolve Services'],
  [withVars('kubeadm: { kubelet: { address: 192.168.10.100 } }'), ''],
  [withVars('kubeadm: { pods: { etcd: { env: { GOGC: "50" } } } }'), 'has no effect'],
  [inAll(reserved('/kube.slice')), 'set containerd.slice: kube.slice'],
  [inAll(reserved('/kube', 'containerd: { slice: other.slice }')), 'set containerd.slice: kube.slice'],
  [inAll(reserved('/kube.slice', 'containerd: { slice: kube.slice }')), ''],
  [inAll(reserved('/kube.slice', 'containerd: { slice: kube-runtime.slice }')), ''],
  [inAll(reserved('/system.slice')), ''],
  [withVars('kubeadm: { kubelet: { staticPodPath: "" } }', 'workers.yaml'), ''],
  [inAll('kubeadm: { pods: { apiServer: { env: { PW: a, HTTPS_PROXY: "http://me:$(PW)@proxy" } } } }'), ''],
  [inAll('kubeadm: { pods: { apiServer: { env: { HTTPS_PROXY: "http://me@proxy" } } } }'), ''],
  [inAll('firewall: unmanaged'), ''],
  [inAll('firewall: unmanaged\nfirewalld: { extra: [80/tcp] }'), 'has no effect with firewall: unmanaged'],
])('accepts case %#, with the note "$1"', async (fixture, note) => {
  const notes = (await loadFixture(fixture)).notes.join('\n');
  expect(notes).toMatch(note === '' ? /^$/ : note);
});

test("a pod network that contains the Services is accepted only with the operator's own plugin", async () => {
  const cilium = baseVars.replace('10.244.0.0/16', '10.0.0.0/8').replace('172.16.0.0/16', '10.96.0.0/12');
  expect((await loadProblems(withVars(cilium, 'all.yaml'))).join()).toContain('overlaps with serviceSubnet');
  const { notes } = await loadFixture(withVars(`${cilium}network: { plugin: none }`, 'all.yaml'));
  expect(notes.join()).toContain('gives no pod an address of the Service network');
});

test('an !env value in an environment is masked in all output, unlike a literal one', async () => {
  const env = { UNIT: 'of "the" unit', POD: 'of-the-pod' };
  const vars =
    'containerd: { environment: { A: !env UNIT, B: literal } }\nkubeadm: { pods: { etcd: { env: { A: !env POD } } } }';
  await loadFixture({ ...inAll(vars), env });
  expect(redact('+Environment="A=of \\"the\\" unit" of-the-pod literal')).toBe('+Environment="A=•••••" ••••• literal');
});
