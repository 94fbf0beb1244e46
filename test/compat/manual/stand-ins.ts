// Stand-ins for the files and variables that the manual names without showing them.

import { execFileSync } from 'node:child_process';

const namespace = 'apiVersion: v1\nkind: Namespace\nmetadata: { name: shop }\n';

const createCa = 'req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=kubernetes -keyout - -out -'.split(' ');
const caUsage = ['-addext', 'keyUsage=critical,keyCertSign,digitalSignature'];
const pem = execFileSync('openssl', [...createCa, ...caUsage], { encoding: 'utf8', stdio: 'pipe' });
const [caKey = '', caCertificate = ''] = pem.split(/(?=-----BEGIN CERTIFICATE)/);

const lockChart = (chart: string) => ({
  'konverge.lock': `konvergeLock: 1\ncharts:\n  ${chart}: ${'a1'.repeat(32)}\n`,
});

/** By page or example, and by the path in its project. */
export const standInFiles: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'docs/examples/first-run': { 'host_vars/laptop.yaml': 'dir: /opt\n' },
  'docs/extending/programs.md': {
    'cloud.ts': 'export declare function createMachine(name: string): Promise<{ address: string }>;\n',
  },
  'docs/network-plugins.md': lockChart('https://charts.example.com/mesh@1.2.3'),
  'docs/operations/addons.md': lockChart('oci://ghcr.io/stefanprodan/charts/podinfo@6.9.2'),
  'docs/operations/certificate-authorities.md': { 'files/kubernetes-ca.pem': caCertificate },
  'docs/operations/component-files.md': {
    'files/scheduler.yaml': `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: { kubeconfig: /etc/kubernetes/scheduler.conf }\n`,
    'files/audit-webhook.kubeconfig': 'apiVersion: v1\nkind: Config\n',
  },
  'docs/operations/static-pods.md': {
    'files/kube-vip.yaml': `apiVersion: v1
kind: Pod
metadata: { name: kube-vip, namespace: kube-system }
spec: { containers: [{ name: kube-vip, image: registry.example.com/kube-vip:1 }] }\n`,
  },
  'docs/reference/compose.md': { 'playbooks/files/compose.yaml': 'services: {}\n' },
  'docs/reference/file-resources.md': { 'playbooks/files/site/index.html': 'Welcome\n' },
  'docs/reference/package-resources.md': { 'playbooks/files/agent_2.1_all.deb': '!<arch>\n' },
  'docs/reference/resources.md': {
    'playbooks/files/shop.conf': 'port = 80\n',
    'playbooks/templates/shop.service.ejs': '[Service]\nExecStart=/usr/local/bin/shop\n',
    'playbooks/templates/shop.yaml.ejs': namespace,
  },
  'docs/reference/rollback.md': {
    'playbooks/files/shop.conf': 'port = 80\n',
    'playbooks/files/ops.sudoers': 'ops ALL=(ALL) ALL\n',
  },
};

export const standInVariables = {
  CACHE_PASSWORD: 'correct horse',
  QUAY_TOKEN: 'battery staple',
  KUBERNETES_CA_KEY: caKey,
};
