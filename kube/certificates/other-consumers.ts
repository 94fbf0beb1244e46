// Restarts the operator's static pods that mount the cluster's credentials. Like kube-vip, most read them only at startup.

import { z } from 'zod';
import type { Context, HostHandle, Resource } from '../../lib/index.ts';
import { sh } from '../../lib/index.ts';
import { poll, sections } from '../../lib/internal.ts';
import type { OtherStaticPod } from '../control-plane/other-static-pods.ts';
import { crictl, describeStaticPod, listContainers, otherStaticPodsProbe } from '../control-plane/other-static-pods.ts';
import { crictlPath, kubeconfigFiles, pkiDir } from '../paths.ts';

const configDir = '/etc/kubernetes';
/** Kubespray's name for the pki directory is ssl. */
const credentialPaths = [...kubeconfigFiles, pkiDir, `${configDir}/ssl`, `${configDir}/etcd-client`];

const isWithin = (path: string, folder: string): boolean => path === folder || path.startsWith(`${folder}/`);

/** Lists the files and directories with credentials that the pod mounts. A mount of / or /etc serves other purposes. */
const listCredentials = ({ mounts }: OtherStaticPod): readonly string[] =>
  mounts.includes(configDir)
    ? credentialPaths
    : mounts.filter((mount) => credentialPaths.some((path) => isWithin(mount, path)));

export const mountsCredentials = (pod: OtherStaticPod): boolean => listCredentials(pod).length > 0;

/** Lists the other static pods of the host that mount credentials. */
export const readOtherConsumers = async ({ read }: Pick<HostHandle, 'read'>): Promise<readonly OtherStaticPod[]> =>
  (await read(otherStaticPodsProbe)).filter(mountsCredentials);

interface PodState {
  /** The IDs of the running containers that are older than the credentials. Undefined if crictl cannot list them. */
  readonly outdated: readonly string[] | undefined;
  readonly running: number;
}

/** `createdAt` is in nanoseconds. */
const containerList = z.object({ containers: z.array(z.object({ id: z.string(), createdAt: z.coerce.number() })) });

function parsePodState(output: (section: 'written' | 'containers') => string): PodState {
  if (output('containers') === '') return { outdated: undefined, running: 0 };
  const written = Math.max(...output('written').split('\n').map(Number));
  const { containers } = containerList.parse(JSON.parse(output('containers')));
  const outdated = containers.filter(({ createdAt }) => createdAt / 1e9 < written).map(({ id }) => id);
  return { outdated, running: containers.length };
}

/**
 * Stops the outdated containers of a pod, and waits until the kubelet has replaced them. The manifest is not ours, and
 * stays as it is. A new container also mounts the current file, where the old one kept a file that has been replaced.
 */
function credentialsInUse(pod: OtherStaticPod, node: string, isRenewing: boolean): Resource<PodState> {
  const list = listContainers(pod, node);
  const scripts = {
    written: sh`find -L ${listCredentials(pod)} -type f -exec stat -L -c %.3Y {} + 2>/dev/null || :`,
    containers: sh`${list} -o json 2>/dev/null || :`,
  };
  return {
    kind: 'certificates-in-use',
    id: describeStaticPod(pod),
    probe: sections('other-consumer', scripts, parsePodState),
    diff: ({ outdated = [], running }) =>
      outdated.length > 0 || (isRenewing && running > 0) ? [{ path: 'restart, to load the new credentials' }] : [],
    async apply(host, { outdated = [], running }) {
      const fix = `${describeStaticPod(pod)} did not start again: see ${crictlPath} ps -a and ${crictlPath} logs, then run again`;
      // The kubelet's back-off lasts up to five minutes.
      const script = sh`${crictl} stop --timeout 30 ${outdated} >/dev/null || exit 1
${poll(sh`[ "$(${list} -q | wc -l)" -ge ${running} ]`, { seconds: 330 })} || { echo ${fix} >&2; exit 1; }`;
      await host.run(script, { what: `restart ${describeStaticPod(pod)}`, timeout: 480 });
    },
  };
}

/**
 * Restarts the other static pods that started before their credentials were written, and notes those that it cannot restart.
 * Run it on one control-plane node at a time. `renewing` lists the files that a dry run would have written.
 */
export async function restartOtherConsumers(context: Context, renewing: readonly string[] = []): Promise<void> {
  for (const pod of await readOtherConsumers(context)) {
    const isRenewing = renewing.some((path) => listCredentials(pod).some((mount) => isWithin(path, mount)));
    const resource = credentialsInUse(pod, context.host.name, isRenewing);
    const { outdated } = await context.read(resource.probe);
    if (outdated !== undefined && pod.restartsAlways) await context.ensure(resource);
    else if (outdated === undefined || outdated.length > 0 || isRenewing)
      context.note(`restart the ${describeStaticPod(pod)} yourself: it may use old credentials (${pod.path})`);
  }
}
