import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { configMapEntry } from '../../kube/api/component-config.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { waitForApiServer, waitForStackedEtcd } from '../../kube/api/waits.ts';
import { controlPlaneTarget, findInitCandidate, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { runRestart } from '../../kube/control-plane/restart-outcome.ts';
import { manifestProbe } from '../../kube/control-plane/static-pod.ts';
import { restartEtcdWithApiServer, restartTimeout } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { intermediateTag } from '../../kube/etcd/image.ts';
import { checkStackedV2Entries, readStackedEtcdVersions, stackedEtcdVersion } from '../../kube/etcd/stacked-version.ts';
import {
  checkEtcdPrerequisite,
  etcdPrerequisite,
  kubeadmEtcdMinor,
  needsIntermediateEtcd,
  parseEtcdManifestVersion,
} from '../../kube/etcd/versions.ts';
import { type ClusterSettings, etcdTopology } from '../../kube/kubeadm/settings.ts';
import { type Context, image, type Resource } from '../../lib/index.ts';
import { assertNoProblems, minorVersion, parseVersion } from '../../lib/internal.ts';

/** Returns the image that the local member must run before kubeadm upgrades it, or undefined if it needs none. */
async function findIntermediateImage(context: Context, settings: ClusterSettings): Promise<string | undefined> {
  const target = stackedEtcdVersion(settings);
  const prerequisite = etcdPrerequisite(target);
  if (etcdTopology(settings) === 'external' || prerequisite === undefined) return undefined;
  // Offline, assume a cluster at the previous minor version, so that a bundle has the image if that cluster needs it.
  const previous = kubeadmEtcdMinor(`1.${parseVersion(settings.version).minor - 1}`);
  const current = parseEtcdManifestVersion(
    await context.read({ ...manifestProbe('etcd'), assumed: `image: etcd:${previous}.0` }),
  );
  const versions = current === undefined ? await readStackedEtcdVersions(context, settings) : [current];
  if (!versions.some((version) => needsIntermediateEtcd(version, target))) return undefined;
  const tag = intermediateTag(settings.etcd.image, prerequisite);
  return `${settings.etcd.image.imageRepository ?? settings.imageRepository}/etcd:${tag}`;
}

export async function pullIntermediateEtcd(context: Context, settings: ClusterSettings): Promise<void> {
  const ref = await findIntermediateImage(context, settings);
  if (ref !== undefined) await context.ensure(image(ref));
}

/** Restarts the local member with the intermediate image. Only its manifest names that image, until kubeadm replaces it. */
export async function runIntermediateEtcd(context: Context, settings: ClusterSettings): Promise<void> {
  const { host, ensure } = context;
  const ref = await findIntermediateImage(context, settings);
  if (ref === undefined) return;
  const healthy = () => [
    waitForApiServer(host.name, hostApiServer(host, settings)),
    waitForStackedEtcd(host, controlPlaneTarget(context, settings)),
  ];
  // After an interrupted run, the previous member may still be starting.
  await ensure(image(ref), ...healthy());
  await takeOutOfService(context, settings);
  await ensure(etcdImage(hostApiServer(host, settings), settings, ref), ...healthy());
  await returnToService(context, settings);
}

const imageLine = /^([ -]*image: *)(\S+)/m;

/** Changes only the image: the flags in the vars may be those of the target version. Rolls back if etcd does not start. */
function etcdImage(api: ApiServer, settings: ClusterSettings, ref: string): Resource<string> {
  return {
    kind: 'static-pod',
    id: 'etcd',
    probe: manifestProbe('etcd'),
    diff(manifest) {
      const from = imageLine.exec(manifest)?.[2];
      return from === ref ? [] : [{ path: 'image', from, to: ref }];
    },
    async apply(host, manifest) {
      await runRestart(host, restartEtcdWithApiServer(api), {
        pods: ['etcd', 'kube-apiserver'],
        stdin: manifest.replace(imageLine, (_, key: string) => `${key}${ref}`),
        what: `restart etcd on the way to ${minorVersion(stackedEtcdVersion(settings))}`,
        timeout: restartTimeout,
      });
    },
  };
}

/**
 * Prepares kubeadm's upgrade of stacked etcd. kubeadm reads the image and the flags from kubeadm-config, given here as
 * `stored`, so a pin that was removed from the vars must be removed there too.
 * @throws Refused if a member has not passed through the intermediate release, or has a log that the target cannot read
 */
export async function prepareEtcdUpgrade(context: Context, settings: ClusterSettings, stored: string): Promise<void> {
  const target = stackedEtcdVersion(settings);
  // A dry run has not restarted the members.
  if (etcdPrerequisite(target) !== undefined && !context.check) {
    const running = await readStackedEtcdVersions(context, settings);
    assertNoProblems([
      ...checkEtcdPrerequisite(running, target),
      ...(await checkStackedV2Entries(context, settings, running, target)),
    ]);
  }
  const updated = withEtcdSettings(stored, settings.etcd);
  // In a dry run, the first node stands for all: it would have stored the settings.
  if (updated === stored || (context.check && findInitCandidate(context, settings) !== context.host.name)) return;
  const api = hostApiServer(context.host, settings);
  await context.ensure(configMapEntry('kubeadm-config', 'ClusterConfiguration', updated, api));
}

const storedSchema = z.object({
  apiVersion: z.string(),
  etcd: z.object({ local: z.record(z.string(), z.unknown()) }),
});

/** Returns the ClusterConfiguration with the image and flags of `etcd`, or `stored` itself if it has them. */
export function withEtcdSettings(stored: string, etcd: ClusterSettings['etcd']): string {
  const document = parseDocument(stored, { version: '1.1' });
  const { data: current } = storedSchema.safeParse(document.toJS());
  if (current === undefined) return stored;
  const flags = Object.entries(etcd.extraArgs).map(([name, value]) => ({ name, value }));
  const formatted = current.apiVersion.endsWith('/v1beta3') ? etcd.extraArgs : flags;
  const updates = Object.entries({
    imageRepository: etcd.image.imageRepository,
    imageTag: etcd.image.imageTag,
    extraArgs: flags.length === 0 ? undefined : formatted,
  }).filter(([name, value]) => !isDeepStrictEqual(current.etcd.local[name], value));
  for (const [name, value] of updates) {
    if (value === undefined) document.deleteIn(['etcd', 'local', name]);
    else document.setIn(['etcd', 'local', name], value);
  }
  return updates.length === 0 ? stored : document.toString({ lineWidth: 0 });
}
