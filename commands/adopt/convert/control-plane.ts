// Gives a control-plane node the certificate and the manifests that the vars describe.

import { posix } from 'node:path';
import { isControlPlane, usesExternalEtcd } from '../../../cluster/core/topology.ts';
import { waitForApiServer, waitForStackedEtcd } from '../../../kube/api/waits.ts';
import { controlPlaneTarget, hostApiServer } from '../../../kube/control-plane/nodes.ts';
import { listStaticPods, staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import {
  isRestartableApiManifest,
  recoverStaticPods,
  restartEtcdWithApiServer,
} from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { encryptionFile, encryptionFlag, hasEncryptionFlags } from '../../../kube/encryption/config.ts';
import { keyFile } from '../../../kube/encryption/state.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { caFile } from '../../../kube/paths.ts';
import { type AnyResource, command, pkg, refused, type Secret, sh } from '../../../lib/index.ts';
import {
  apiServerCertificate,
  controlPlaneStateProbe,
  restartChangedPods,
} from '../../../roles/control-plane-config/internal.ts';
import { etcdClient } from '../../../roles/etcd-client/index.ts';
import { kubespray } from '../kubespray.ts';
import { convertEncryption, findFlagFile, parsePod } from '../read/control-plane.ts';
import { filesProbe } from '../read/survey.ts';
import type { Conversion } from './steps.ts';
import { previewed } from './steps.ts';

const pki = posix.dirname(caFile);

/** Exchanges Kubespray's directory and its link. Both paths stay valid, and so do the mounts of running pods. */
export const certificatesInPki: AnyResource = command('directory of the certificates', {
  what: `move ${kubespray.certificates} to ${pki}, and leave a link`,
  unless: sh`[ ! -d ${kubespray.certificates} ] || [ -h ${kubespray.certificates} ] || { [ -d ${pki} ] && [ ! -h ${pki} ]; }`,
  run: sh`trap '' HUP PIPE
rm -f ${pki} && mv -T ${kubespray.certificates} ${pki} && ln -s pki ${kubespray.certificates}`,
});

export const buildConfig = ({ context, host, settings }: Conversion): string =>
  buildInitConfig({ settings, machine: host, controlPlanes: context.inventory.filter(isControlPlane) });

/** The API server loads the new certificate without a restart. */
export async function addEndpointToCertificate(conversion: Conversion): Promise<void> {
  const { context, host, settings } = conversion;
  await context.ensure(
    pkg('openssl'),
    apiServerCertificate([settings.endpoint], buildConfig(conversion), hostApiServer(host, settings)),
  );
}

interface KeyToCopy {
  readonly path: string;
  readonly content: Secret<string>;
}

/** Reads the cluster's key, if it moves to konverge's file. @throws Refused if the vars turn encryption on or off */
export async function readKeyToCopy({ context, settings, survey }: Conversion): Promise<KeyToCopy | undefined> {
  const manifest = survey.files.get(staticPodManifestPath('kube-apiserver'));
  // An interrupted restart can have moved the manifest away. The first run has checked it.
  if (manifest === undefined) return undefined;
  const path = findFlagFile(parsePod(manifest), encryptionFlag);
  if (path !== undefined && settings.apiServer.extraArgs[encryptionFlag] === undefined)
    throw refused('the API server would lose the keys of its Secrets', {
      fix: 'restore the vars that `npx konverge init --from` wrote',
    });
  if (!hasEncryptionFlags(settings.apiServer.extraArgs) || path === encryptionFile) return undefined;
  const content = path && convertEncryption((await context.read(filesProbe([path]))).get(path));
  if (!path || !content)
    throw refused('adopt cannot enable the encryption of Secrets', {
      fix: 'remove security.encryption and security.profile until the cluster is adopted',
    });
  return { path, content };
}

async function copyEncryptionKey(conversion: Conversion): Promise<void> {
  const key = await readKeyToCopy(conversion);
  if (key === undefined) return;
  const change = `copy the key from ${key.path}`;
  await previewed(conversion, 'encryption', [change, 'rewrite all Secrets with it'], () =>
    conversion.context.ensure(keyFile('adopt', change, key.content)),
  );
}

/** Finishes an interrupted restart, and adds the files that the backup and the new manifests need. */
export async function prepareControlPlane(conversion: Conversion): Promise<void> {
  const { context, host, vars, settings } = conversion;
  await recoverStaticPods(context, settings);
  await copyEncryptionKey(conversion);
  if (usesExternalEtcd(host)) await context.use(etcdClient(vars.etcdClient(host)));
}

export async function convertStaticPods(conversion: Conversion): Promise<void> {
  const { context, host, settings } = conversion;
  const api = hostApiServer(host, settings);
  await context.ensure(
    waitForApiServer(host.name, api),
    !usesExternalEtcd(host) && waitForStackedEtcd(host, controlPlaneTarget(context, settings)),
  );
  const state = await context.read(
    controlPlaneStateProbe(listStaticPods(settings), buildConfig(conversion), api, settings),
  );
  if (state === undefined) return;

  // konverge cannot drain the backend of an external load balancer. A stopped API server makes it choose another one.
  const hasOtherBackends = settings.endpointMode === 'external' && context.inventory.filter(isControlPlane).length > 1;
  const stopsApiServer = hasOtherBackends && isRestartableApiManifest(state.pods.get('kube-apiserver')?.current ?? '');
  await restartChangedPods(context, settings, state, {
    protectEtcd: true,
    restartEtcd: stopsApiServer ? restartEtcdWithApiServer(api) : undefined,
  });
}
