// The playbook `adopt`. See docs/operations/adopt.md.

import { type ClusterHost, isControlPlane, isEtcdMember, isNode, isWorker } from '../../cluster/core/topology.ts';
import { clusterGuard, needsAdoptionProbe } from '../../cluster/features/guard.ts';
import { clusterPreflightSteps } from '../../cluster/features/preflight.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { adoptMarker, replacedFilesDir } from '../../kube/paths.ts';
import type { Context } from '../../lib/index.ts';
import {
  absent,
  badInput,
  type Cluster,
  type HostSet,
  hostSet,
  type Play,
  pkg,
  play,
  refused,
  tasks,
} from '../../lib/index.ts';
import { omitUndefined } from '../../lib/internal.ts';
import { backup } from '../../roles/backup/index.ts';
import { directoriesCanChange } from '../../roles/containerd/config.ts';
import { noEndpointConflict } from '../../roles/hostname/hosts-file.ts';
import { hostname } from '../../roles/hostname/index.ts';
import { packageRepos } from '../../roles/package-repos/index.ts';
import { preflight } from '../../roles/preflight/index.ts';
import { proxyAndCa } from '../../roles/proxy-and-ca/index.ts';
import type { ClusterPlaybook, Groups } from '../node-task.ts';
import { nodeTasks, playIf } from '../node-task.ts';
import { addEndpointToCertificate, prepareControlPlane, readKeyToCopy } from './convert/control-plane.ts';
import { awaitEndpoint, runLocalHaproxy, updateConfigMaps } from './convert/endpoint.ts';
import { convertEtcd } from './convert/etcd.ts';
import { convertNode, finishHost, prepareHost } from './convert/node.ts';
import { type Conversion, markedAs } from './convert/steps.ts';
import { adoptionGuard } from './guard.ts';
import { listLocalProxies } from './kubespray.ts';
import { surveyProbe } from './read/survey.ts';

/** Also makes the checks of later steps, so that they refuse the run before its first change. */
async function runPreflight(conversion: Conversion): Promise<void> {
  const { context, host, vars } = conversion;
  await context.use(preflight({ ...vars.preflight(host), endpoint: undefined }));
  const { endpoint } = vars.hostname(host);
  await context.ensure(
    endpoint !== undefined && noEndpointConflict({ name: endpoint.name, address: endpoint.vip }),
    isNode(host) && directoriesCanChange(host.vars.containerd),
  );
  if (isControlPlane(host)) await readKeyToCopy(conversion);
}

/** An interrupted adoption has passed its checks, and may have left the API down. */
const isUntouched = async ({ read }: Context, host: ClusterHost): Promise<boolean> =>
  (await read(needsAdoptionProbe(host))) && !(await read(fileExistsProbe(adoptMarker)));

async function backUpOnce({ context, host, vars, survey }: Conversion): Promise<void> {
  if (!survey.files.has(adoptMarker)) await context.use(backup(vars.backup(host)));
}

async function startEndpoint(conversion: Conversion): Promise<void> {
  const { context, host, vars, survey } = conversion;
  await context.ensure(markedAs('pending'));
  await context.use(hostname(vars.hostname(host)));
  await context.use(proxyAndCa(vars.proxyAndCa(host)));
  await context.use(packageRepos(vars.packageRepos(host)));
  await context.ensure(pkg('curl'));
  await runLocalHaproxy(conversion, listLocalProxies(survey).length > 0);
  if (isControlPlane(host)) await addEndpointToCertificate(conversion);
}

function conversionPlays(cluster: Cluster<Groups, ClusterVars>): readonly Play<ClusterVars>[] {
  const { group } = cluster;
  const [controlPlanes, nodes, all] = [
    group('controlPlane'),
    group('controlPlane', 'workers'),
    group('controlPlane', 'workers', 'etcd'),
  ];
  const task = nodeTasks('adopt', cluster);
  function phase(
    title: string,
    hosts: HostSet<ClusterVars>,
    run: (conversion: Conversion) => Promise<void>,
    serial?: 1,
  ): Play<ClusterVars> {
    const step = task(async (each) => {
      const { read } = each.context;
      if (await read(needsAdoptionProbe(each.host))) await run({ ...each, survey: await read(surveyProbe) });
    });
    return play(title, hosts, [step], { anyErrorsFatal: true, ...omitUndefined({ serial }) });
  }
  return [
    phase('Run adoption preflight checks', all, runPreflight),
    playIf(
      play('Check the vars before the adoption', nodes, clusterPreflightSteps, { anyErrorsFatal: true }),
      isUntouched,
    ),
    phase('Keep the previous files', all, prepareHost),
    phase('Prepare control-plane nodes', controlPlanes, prepareControlPlane),
    phase('Back up etcd and PKI', controlPlanes, backUpOnce),
    phase('Set up the API endpoint', all, startEndpoint),
    phase('Wait for the API endpoint', nodes, awaitEndpoint),
    phase("Update kubeadm's ConfigMaps", controlPlanes, updateConfigMaps),
    // Workers come first: they then use haproxy when the API servers restart.
    phase(
      'Adopt workers',
      hostSet(nodes.hosts.filter((host) => isWorker(host) && !isEtcdMember(host))),
      convertNode,
      1,
    ),
    phase('Adopt external etcd', group('etcd'), convertEtcd, 1),
    phase(
      'Adopt the other etcd hosts',
      hostSet(all.hosts.filter((host) => isEtcdMember(host) && !isControlPlane(host))),
      (each) => (isNode(each.host) ? convertNode : finishHost)(each),
      1,
    ),
    phase('Adopt control-plane nodes', controlPlanes, convertNode, 1),
  ];
}

/** The roles of `site` whose work the conversion does and reports, or that need a converted host. */
const convertedRoles =
  /^(?:preflight|hostname|proxy-and-ca|package-repos|etcd|etcd-client|runc|containerd|local-haproxy|endpoint-change|kube-packages|kubeadm-init|kubeadm-join|kubelet-config|secrets-encryption|control-plane-config|verify)$/;

/** Lets a step of `site` change only a host that has been converted. */
async function isAfterConversion(context: Context, host: ClusterHost, role: string): Promise<boolean> {
  const isPending = await context.read(needsAdoptionProbe(host));
  if (isPending && !context.check)
    throw refused('the host has not been adopted', { fix: 'run npx konverge adopt without --tags or --skip-tags' });
  return !isPending || !convertedRoles.test(role);
}

export interface AdoptOptions {
  /** The obstacles that the operator accepts, by the words in their messages. */
  readonly accept?: readonly string[];
  /** Only deletes the files that an earlier adoption kept aside. */
  readonly clean?: boolean;
}

/** Returns a playbook that converts the hosts of a running kubeadm or Kubespray cluster, and then runs `site`. */
export function adoptPlaybook(
  site: ClusterPlaybook,
  { accept = [], clean = false }: AdoptOptions = {},
): ClusterPlaybook {
  const deleted = tasks('adopt', ({ ensure }) => ensure(absent(replacedFilesDir, { recursive: true })));
  return {
    name: 'adopt',
    optional: ['etcd', 'workers'],
    guard: clean ? clusterGuard : adoptionGuard(accept),
    epilogue: () =>
      clean
        ? ''
        : `The replaced files are in ${replacedFilesDir} on each host; npx konverge adopt --clean deletes them.\nNext, run: npx konverge backup`,
    build(cluster) {
      const hosts = cluster.group('controlPlane', 'workers', 'etcd');
      if (clean) return [play('Delete the replaced files', hosts, [deleted])];
      if (cluster.leaving.hosts.length > 0 || hosts.hosts.some(({ name }) => cluster.isSelected?.(name) === false))
        throw badInput('adopt needs every host of the cluster', {
          fix: "run it without --limit and without state: 'leaving'; to pause it, press Ctrl-C",
        });
      return [...conversionPlays(cluster), ...site.build(cluster).map((each) => playIf(each, isAfterConversion))];
    },
  };
}
