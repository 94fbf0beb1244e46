// A kubelet reports that a pod has finished before it unmounts the pod's volumes. It confirms the unmount by removing an
// evicted pod. For a pod that has ended by itself, only the Node's list of attached volumes tells.

import { z } from 'zod';
import { readsProbe } from '../api/request.ts';
import type { PodSummary } from './pods.ts';
import type { ClusterReader } from './replicas.ts';
import type { NodeWithPods } from './state.ts';

const claimSchema = z.object({ spec: z.object({ volumeName: z.string() }) });
const volumeSchema = z.object({ spec: z.object({ csi: z.object({ driver: z.string(), volumeHandle: z.string() }) }) });

const claimPaths = ({ namespace, claims }: PodSummary): readonly string[] =>
  claims.map((claim) => `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${encodeURIComponent(claim)}`);

/** Whether the Node still uses a CSI volume of a pod that has ended, and that none of its other pods needs. */
export async function hasMountedVolume(
  { read, api }: ClusterReader,
  { pods, staying, volumesInUse = [] }: NodeWithPods,
  ended: PodSummary,
): Promise<boolean> {
  if (volumesInUse.length === 0) return false;
  const get = async (paths: readonly string[]): Promise<readonly unknown[]> =>
    paths.length === 0 ? [] : read(readsProbe('volumes', api, paths, (bodies) => bodies));
  const needed = new Set([...pods, ...staying].flatMap(claimPaths));
  const claims = await get(claimPaths(ended).filter((path) => !needed.has(path)));
  const names = claims.flatMap((claim) => claimSchema.safeParse(claim).data?.spec.volumeName ?? []);
  const volumes = await get(names.map((name) => `/api/v1/persistentvolumes/${encodeURIComponent(name)}`));
  return volumes
    .flatMap((volume) => volumeSchema.safeParse(volume).data?.spec.csi ?? [])
    .some(({ driver, volumeHandle }) => volumesInUse.includes(`kubernetes.io/csi/${driver}^${volumeHandle}`));
}
