// What each step of a rotation does on one node. An interrupted step starts again.

import { isControlPlane } from '../../cluster/core/topology.ts';
import { usesServerTlsBootstrap } from '../../cluster/features/kubeadm/kubelet.ts';
import { fileTextProbe } from '../../kube/api/record.ts';
import { waitForNodeRegistered } from '../../kube/api/waits.ts';
import {
  authorityFiles,
  chainFile,
  chainName,
  publishAuthorities,
  usedAuthorities,
} from '../../kube/certificates/authorities.ts';
import { listCertificates, listConsumers } from '../../kube/certificates/catalog.ts';
import { restartOtherConsumers } from '../../kube/certificates/other-consumers.ts';
import { restartOutdatedConsumers } from '../../kube/certificates/restart.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import { describeStaticPod, type OtherStaticPod } from '../../kube/control-plane/other-static-pods.ts';
import { listStaticPods } from '../../kube/control-plane/static-pod.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { defaultCertificateDays } from '../../kube/kubeadm/settings.ts';
import { kubeletRestarted } from '../../kube/kubelet/local-config.ts';
import { apiServerCertFile, caFile, kubeletClientFile, kubeletServingFile, pkiDir } from '../../kube/paths.ts';
import { absent, file, pkg, refused, sh, waitFor } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { certificatesProbe, certificatesRenewed } from '../../roles/kube-certificates/internal.ts';
import { kubeconfig } from '../../roles/kubeconfig/index.ts';
import { kubeletCertificate } from '../../roles/kubelet-certificate/index.ts';
import { kubeletServing } from '../../roles/kubelet-serving/index.ts';
import type { NodeTask } from '../node-task.ts';
import { restartSystemWorkloads } from './clients.ts';
import type { Trust } from './files.ts';
import {
  copyNewFiles,
  historyRecorded,
  installedAuthorities,
  kubeconfigsUpdated,
  newDir,
  newFilesGenerated,
  oldCertificateRemoved,
  oldFilesKept,
  rotationDir,
  withSigner,
} from './files.ts';
import type { StepName } from './progress.ts';
import { progressProbe } from './progress.ts';

export interface Rotation extends NodeTask {
  /** The control-plane node that generates the CAs, and does the work for the whole cluster. */
  readonly first: string;
  /** When the last API server got the new service account key. */
  readonly since: number;
  /** The operator's static pods on this node that mount its credentials. */
  readonly otherPods: readonly OtherStaticPod[];
}

async function prepare(rotation: Rotation): Promise<void> {
  const { context, host, settings, first } = rotation;
  await context.ensure(pkg('openssl'), oldFilesKept);
  if (host.name === first) {
    const { authorities } = host.vars.certificates;
    await context.ensure(newFilesGenerated(buildInitConfig({ settings, machine: host, controlPlanes: [] })));
    const chain = authorities?.kubernetes && chainFile(newDir, authorities.kubernetes.certificate);
    await context.ensure(authorityFiles(newDir, usedAuthorities(authorities, settings)), chain, historyRecorded);
    return;
  }
  const source = await context.on(first);
  if (!(await source.read(progressProbe)).has('prepare'))
    throw refused(`${first} has not generated the new CAs`, { fix: 'run npx konverge rotate-ca without --limit' });
  if (isControlPlane(host)) await context.ensure(await copyNewFiles(source), historyRecorded);
  else
    await context.ensure(
      file(`${newDir}/ca.crt`, { ...rootFile, content: await source.read(fileTextProbe(`${newDir}/ca.crt`)) }),
    );
}

async function reissue({ context, host, settings }: Rotation, isIncluded: (name: string) => boolean): Promise<void> {
  const certificates = listCertificates(settings).filter(({ name }) => isIncluded(name));
  // kubeadm embeds only the first CA in admin.conf, and then cannot read its configuration from the API.
  const lifetime = {
    days: settings.certificateValidityDays ?? defaultCertificateDays,
    config: buildInitConfig({ settings, machine: host, controlPlanes: [] }),
  };
  const initial = await context.read(certificatesProbe(certificates));
  await context.ensure(certificatesRenewed(certificates, initial, { days: 1, force: true }, lifetime));
}

/** Makes the kubeconfigs and the static pods use the installed CAs. */
async function loadAuthorities({ context, host, vars, settings }: Rotation, trust: Trust): Promise<void> {
  await context.ensure(kubeconfigsUpdated);
  if (isControlPlane(host)) {
    const consumers = listConsumers(settings).map((consumer) => ({
      ...consumer,
      paths: [...consumer.paths, caFile],
      editManifest: (manifest: string) => withSigner(manifest, trust),
    }));
    await restartOutdatedConsumers(context, settings, consumers);
    await context.use(kubeconfig(vars.kubeconfig(host)));
  }
  await restartOtherConsumers(context);
}

async function changeTrust(rotation: Rotation, trust: Trust): Promise<void> {
  await rotation.context.ensure(installedAuthorities(trust));
  await loadAuthorities(rotation, trust);
  await rotation.context.ensure(kubeletRestarted());
}

async function signWithNewCas(rotation: Rotation): Promise<void> {
  const trust = ['new', 'old'] as const;
  await rotation.context.ensure(installedAuthorities(trust));
  // Serving certificates follow in the last stage, because running pods and operators' kubeconfigs know only the old CA.
  if (isControlPlane(rotation.host)) await reissue(rotation, (name) => name !== 'apiserver');
  await loadAuthorities(rotation, trust);
}

async function reissueKubeletClient({ context, host, vars }: Rotation): Promise<void> {
  await context.ensure(oldCertificateRemoved(kubeletClientFile));
  await context.use(kubeletCertificate(vars.kubeletCertificate(host)));
  await context.ensure(waitForNodeRegistered(host));
}

async function reissueServing(rotation: Rotation): Promise<void> {
  const { context, host, settings } = rotation;
  const { name, address, ipv6Address } = host;
  // Only if a release up to 0.12.0 started the rotation do they still have the old CA.
  await restartOtherConsumers(context);
  if (isControlPlane(host)) {
    const chain = await context.read(fileTextProbe(`${newDir}/${chainName}`));
    await context.ensure(chain === '' ? absent(`${pkiDir}/${chainName}`) : chainFile(pkiDir, chain));
    await reissue(rotation, (certificate) => certificate === 'apiserver');
    await context.ensure(
      waitFor('the API server serves its new certificate', {
        until: sh`curl -sS --noproxy '*' --max-time 5 --cacert ${newDir}/ca.crt ${`https://${address}:${settings.apiPort}/livez`}`,
        seconds: 180,
        fix: `check \`kubectl -n kube-system logs kube-apiserver-${name}\`, then run again`,
      }),
    );
  }
  if (!usesServerTlsBootstrap(host)) return;
  await context.ensure(oldCertificateRemoved(kubeletServingFile), kubeletRestarted());
  await context.use(
    kubeletServing({ nodes: [{ name, address, ipv6Address }], apiPort: settings.apiPort, delegate: true }),
  );
}

async function restartPods({ context, host, settings, first, since }: Rotation): Promise<void> {
  if (host.name === first) await restartSystemWorkloads(context, hostApiServer(host, settings), since);
}

async function clean({ context, host, settings, first }: Rotation): Promise<void> {
  if (host.name === first) await publishAuthorities(context, hostApiServer(host, settings));
  await context.ensure(absent(rotationDir, { recursive: true }));
}

interface RotationStep {
  /** What `--check` lists. */
  readonly changes: (rotation: Rotation) => readonly (string | false)[];
  readonly run: (rotation: Rotation) => Promise<void>;
}

const restarts = ({ host, settings, otherPods }: Rotation): readonly (string | false)[] => [
  isControlPlane(host) && `restart ${listStaticPods(settings).join(', ')}`,
  ...otherPods.filter(({ restartsAlways }) => restartsAlways).map((pod) => `restart the ${describeStaticPod(pod)}`),
];

export const rotationSteps: Readonly<Record<StepName, RotationStep>> = {
  prepare: {
    changes: () => [`write the old and the new CAs to ${rotationDir}`],
    run: prepare,
  },
  trust: {
    changes: (rotation) => [
      'add the new CAs to the CA files and kubeconfigs',
      ...restarts(rotation),
      'restart the kubelet',
    ],
    run: (rotation) => changeTrust(rotation, ['old', 'new']),
  },
  reissue: {
    changes: (rotation) => [
      'put the new CAs first in the CA files and kubeconfigs',
      isControlPlane(rotation.host) && 'replace the service account key, and reissue the client and etcd certificates',
      ...restarts(rotation),
    ],
    run: signWithNewCas,
  },
  kubelets: {
    changes: () => [`reissue ${kubeletClientFile}`, 'restart the kubelet'],
    run: reissueKubeletClient,
  },
  pods: {
    changes: ({ host, first }) => [host.name === first && 'restart the Deployments and DaemonSets in kube-system'],
    run: restartPods,
  },
  serve: {
    changes: ({ host }) => [
      isControlPlane(host) && `reissue ${apiServerCertFile}`,
      usesServerTlsBootstrap(host) && `reissue ${kubeletServingFile}, and restart the kubelet`,
    ],
    run: reissueServing,
  },
  drop: {
    changes: (rotation) => [
      'remove the old CAs from the CA files and kubeconfigs',
      ...restarts(rotation),
      'restart the kubelet',
    ],
    run: (rotation) => changeTrust(rotation, ['new']),
  },
  clean: {
    changes: ({ host, first }) => [
      host.name === first && 'update the ConfigMaps cluster-info and extension-apiserver-authentication',
      `delete ${rotationDir}`,
    ],
    run: clean,
  },
};
