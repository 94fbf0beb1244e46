import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { parseDocument } from 'yaml';
import { minorVersion } from '../../lib/internal.ts';
import type { ContainerName } from '../lab/layout.ts';
import { kubernetes, mirror, pauseImage } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import type { Shape } from '../lab/shape.ts';
import { addressIn, hostsOf } from '../lab/shape.ts';
import { installCalicoStub } from './calico-stub.ts';
import { kubectlIn, resetHosts } from './cluster.ts';
import { waitUntil } from './leaving.ts';
import { ssh } from './site.ts';

/** Builds a cluster as kubeadm's manual does, on Debian's containerd, and then edits it by hand. konverge has no part in it. */

const version = kubernetes.previousPatch;
const repository = `${overrides.mirror.kubernetesPackages}/v${minorVersion(version)}/deb/`;

const installation = `set -e
apt-get -qq update && apt-get -qqy install curl /root/*.deb
curl -fsS -o /usr/share/keyrings/k8s.asc ${repository}Release.key
echo 'deb [signed-by=/usr/share/keyrings/k8s.asc] ${repository} /' >/etc/apt/sources.list.d/kubernetes.list
apt-get -qq update && apt-get -qqy install ${['kubeadm', 'kubelet', 'kubectl'].map((name) => `'${name}=${version}-*'`).join(' ')}
apt-mark hold kubeadm kubelet kubectl && systemctl enable kubelet
echo net.ipv4.ip_forward=1 >/etc/sysctl.d/k8s.conf && sysctl -p /etc/sysctl.d/k8s.conf
echo 'KUBELET_EXTRA_ARGS=--max-pods=77' >/etc/default/kubelet
containerd config default | sed -E 's/(SystemdCgroup|restrict_oom_score_adj) = false/\\1 = true/; s/(max_concurrent_downloads) = .*/\\1 = 7/
  s|sandbox_image = .*|sandbox_image = "${pauseImage}"|' >/etc/containerd/config.toml
printf '%s\\n' '[plugins."io.containerd.grpc.v1.cri".registry.mirrors."${mirror.registry}"]' 'endpoint = ["http://${mirror.registry}"]' >>/etc/containerd/config.toml
systemctl restart containerd`;

const patchesFolder = '/etc/kubernetes/patches';

export const ownPodSettings = { resources: { requests: { memory: '256Mi' } }, env: { GOMEMLIMIT: '1GiB' } };

const apiServerPatch = JSON.stringify({
  spec: {
    containers: [
      {
        name: 'kube-apiserver',
        resources: ownPodSettings.resources,
        env: Object.entries(ownPodSettings.env).map(([name, value]) => ({ name, value })),
      },
    ],
  },
});

const configuration = (endpoint: string): string => `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
patches: { directory: ${patchesFolder} }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v${version}
imageRepository: ${mirror.registry}
controlPlaneEndpoint: "${endpoint}"
networking: { podSubnet: 10.200.0.0/16 }
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: { maxPerCore: 0 }
`;

/** The stub of Calico runs where Tigera's operator would put it. */
const operatorNamespace = 'calico-system';

const ownFolder = '/etc/kubernetes/own';
export const auditLog = '/var/log/audit/api.log';

const ownFlags = [
  '--oidc-issuer-url=https://127.0.0.1:5556',
  '--oidc-client-id=kubernetes',
  `--oidc-ca-file=${ownFolder}/oidc.crt`,
  `--audit-policy-file=${ownFolder}/audit.yaml`,
  `--audit-log-path=${auditLog}`,
  `--encryption-provider-config=${ownFolder}/encryption.yaml`,
];

/** Adds flags to the manifest only, so that kubeadm-config does not have them. */
function editApiServer(host: ContainerName, provider: string, key: string): void {
  const files = {
    'audit.yaml':
      'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata, resources: [{ resources: [secrets] }] }]\n',
    'encryption.yaml': `apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources: [{ resources: [secrets], providers: [{ ${provider}: { keys: [{ name: key1, secret: "${key}" }] } }, { identity: {} }] }]\n`,
    'oidc.crt': ssh(host, 'cat /etc/kubernetes/pki/front-proxy-ca.crt'),
  };
  for (const [name, text] of Object.entries(files))
    ssh(host, `mkdir -p ${ownFolder} && cat >${ownFolder}/${name}`, text);
  const path = '/etc/kubernetes/manifests/kube-apiserver.yaml';
  const manifest = parseDocument(ssh(host, `cat ${path}`));
  for (const flag of ownFlags) manifest.addIn(['spec', 'containers', 0, 'command'], flag);
  for (const [name, folder] of Object.entries({ own: ownFolder, audit: dirname(auditLog) })) {
    manifest.addIn(['spec', 'containers', 0, 'volumeMounts'], { name, mountPath: folder, readOnly: name === 'own' });
    manifest.addIn(['spec', 'volumes'], { name, hostPath: { path: folder, type: 'DirectoryOrCreate' } });
  }
  // Without the kill, the old process would wait 30 s for its watches.
  ssh(
    host,
    `cat >/root/manifest && mv /root/manifest ${path} && sleep 2 && pkill -KILL -o kube-apiserver`,
    manifest.toString(),
  );
}

export async function buildWithKubeadm(shape: Shape, provider: 'aescbc' | 'secretbox', endpoint = ''): Promise<void> {
  const [first = expect.unreachable(), ...others] = hostsOf(shape);
  resetHosts(shape);
  const folder = mkdtempSync(join(tmpdir(), 'konverge-debs-'));
  execFileSync('apt-get', ['-qq', 'download', 'containerd', 'runc'], { cwd: folder, stdio: 'pipe' });
  for (const host of hostsOf(shape)) {
    for (const name of readdirSync(folder)) ssh(host, `cat >/root/${name}`, readFileSync(join(folder, name)));
    ssh(host, installation);
  }
  rmSync(folder, { recursive: true });
  for (const host of shape.controlPlane)
    ssh(host, `mkdir -p ${patchesFolder} && cat >${patchesFolder}/kube-apiserver.json`, apiServerPatch);
  const options = `--ignore-preflight-errors ${overrides.kubeadm.ignorePreflightErrors.join()}`;
  const log = ssh(
    first,
    `cat >/root/kubeadm.yaml && kubeadm init --config /root/kubeadm.yaml --upload-certs ${options}`,
    configuration(endpoint),
  );
  kubectlIn(shape, ['create', 'namespace', operatorNamespace]);
  await installCalicoStub(first, operatorNamespace);
  const joinCommand = ssh(first, 'kubeadm token create --print-join-command');
  const asControlPlane = /--control-plane --certificate-key \w+/.exec(log)?.[0] ?? '';
  for (const host of others)
    ssh(
      host,
      `${joinCommand} ${options} ${shape.controlPlane.includes(host) ? `${asControlPlane} --patches ${patchesFolder}` : ''}`,
    );
  const key = randomBytes(32).toString('base64');
  for (const host of shape.controlPlane) editApiServer(host, provider, key);
  for (const host of shape.controlPlane)
    await waitUntil(
      `the API server of ${host} has restarted`,
      240,
      () => ssh(host, `test -e ${auditLog} && curl -sk https://127.0.0.1:6443/readyz || :`) === 'ok',
    );
  kubectlIn(shape, ['wait', '--for=condition=Ready', '--timeout=300s', '--all', 'nodes']);
}

/** Expects that every API server has the flags that were added by hand and the settings of its patch, and still writes its audit log. */
export function expectOwnFlags(shape: Shape): void {
  for (const host of shape.controlPlane) {
    const args = ssh(host, 'pgrep -a kube-apiserver');
    for (const flag of ownFlags) expect(args).toContain(flag.replace(/=\/etc\/.*/, '='));
    expect(ssh(host, "tr '\\0' '\\n' </proc/$(pidof kube-apiserver)/environ")).toContain(
      `GOMEMLIMIT=${ownPodSettings.env.GOMEMLIMIT}`,
    );
    const manifest = parseDocument(ssh(host, 'cat /etc/kubernetes/manifests/kube-apiserver.yaml'));
    expect(manifest.toJS()).toMatchObject({ spec: { containers: [{ resources: ownPodSettings.resources }] } });
    const issuerCa = /--oidc-ca-file=(\S+)/.exec(args)?.[1];
    expect(ssh(host, `cat /proc/$(pidof kube-apiserver)/root${issuerCa}`)).toBe(
      ssh(host, 'cat /etc/kubernetes/pki/front-proxy-ca.crt'),
    );
    const name = `audited-${Date.now()}`;
    kubectlIn(shape, [
      '--server',
      `https://${addressIn(shape, host)}:6443`,
      'get',
      'secret',
      name,
      '--ignore-not-found',
    ]);
    expect(ssh(host, `tail -n 200 ${auditLog}`)).toContain(name);
  }
}
