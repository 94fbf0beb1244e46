// While the API server is down, kubeadm-config cannot show that the vars change a fixed setting. The node's files do.

import { fileExistsProbe } from '../../kube/api/record.ts';
import { type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { encryptionFile, findEncryptionPath, identity } from '../../kube/encryption/config.ts';
import { encryptionStateProbe } from '../../kube/encryption/state.ts';
import { diagnoseFix } from '../../kube/etcd/repairs.ts';
import { parseEtcdManifestVersion } from '../../kube/etcd/versions.ts';
import type { ClusterSettings } from '../../kube/kubeadm/settings.ts';
import { type Context, type Diagnostic, type Probe, refused, sh } from '../../lib/index.ts';
import { minorVersion, named, problemIf } from '../../lib/internal.ts';
import type { Manifests } from './pod-files.ts';
import { isValidManifest, podChanges } from './pods.ts';

/** The var behind each setting of a manifest that must never change. */
const fixedSettings: Readonly<Record<string, string>> = {
  '--secure-port': 'cluster.apiPort',
  '--service-cluster-ip-range': 'cluster.serviceSubnet',
  '--service-account-issuer': 'cluster.dnsDomain',
  '--cluster-cidr': 'cluster.podSubnet',
};

const kubeadmVersionProbe: Probe<string> = {
  script: named('kubeadm-version', sh`kubeadm version -o short`),
  parse: (out) => /\d+\.\d+\.\d+/.exec(out.toString('utf8'))?.[0] ?? '',
};

/** @throws Refused if the manifest from the vars may not be that of this cluster */
export async function assertSafeRepair(
  context: Context,
  vars: ClusterSettings,
  pod: StaticPod,
  pods: ReadonlyMap<StaticPod, Manifests>,
): Promise<void> {
  const installed = await context.read(kubeadmVersionProbe);
  const [problem] = [
    ...problemIf(installed !== vars.version, {
      message: `the node has kubeadm ${installed}, but versions.kubernetes is ${vars.version}`,
      fix: `repair it with -e versions.kubernetes=${installed}, and upgrade afterwards`,
    }),
    ...[...pods].flatMap(([name, manifests]) => checkFixedSettings(name, manifests)),
    ...(pod === 'etcd' ? await checkEtcdData(context, vars) : []),
    ...(pod === 'kube-apiserver' ? await checkEncryption(context, pods.get(pod)?.desired ?? '') : []),
  ];
  if (problem !== undefined)
    throw refused(`the manifest of ${pod} cannot be restored: ${problem.message}`, { fix: problem.fix });
}

function checkFixedSettings(pod: StaticPod, { current, desired }: Manifests): readonly Diagnostic[] {
  if (!isValidManifest(current)) return [];
  const [before, after] = [current, desired].map((text) => minorVersion(parseEtcdManifestVersion(text) ?? '0.0'));
  const movesEtcd = pod === 'etcd' && before !== '0.0' && before !== after;
  return podChanges(current, desired).flatMap(({ path, from, to }) => {
    const name = path === 'image' && movesEtcd ? 'kubeadm.etcdImage' : fixedSettings[path];
    return problemIf(name !== undefined && from !== undefined && to !== undefined, {
      message: `${path} of ${pod} would change from ${from} to ${to}`,
      fix: `restore ${name} if it has changed; otherwise run \`mv ${staticPodManifestPath(pod)} /root/\` on the node, then site again`,
    });
  });
}

const checkEtcdData = async ({ read }: Context, { etcd }: ClusterSettings): Promise<readonly Diagnostic[]> =>
  problemIf(!(await read(fileExistsProbe(`${etcd.dataDir}/member`))), {
    message: `${etcd.dataDir} has no data`,
    fix: `restore etcd.dataDir if it has changed; otherwise ${diagnoseFix}`,
  });

async function checkEncryption({ read }: Context, desired: string): Promise<readonly Diagnostic[]> {
  const { file } = await read(encryptionStateProbe());
  if (findEncryptionPath(desired) === encryptionFile)
    return problemIf(file === undefined, {
      message: `the encryption keys are missing: ${encryptionFile}`,
      fix: 'copy that file from another control-plane node or a backup; if security.encryption is new, set it after the repair',
    });
  return problemIf(file !== undefined && file.providers.join() !== identity, {
    message: 'the Secrets in etcd are encrypted, and the API server would lose their keys',
    fix: 'repair it with -e security.encryption=true',
  });
}
