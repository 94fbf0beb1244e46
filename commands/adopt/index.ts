// The playbook `adopt`. See docs/operations/adopt.md.

import { isControlPlane, isEtcdMember, isNode, isWorker } from '../../cluster/core/topology.ts';
import { clusterGuard, needsAdoptionProbe } from '../../cluster/features/guard.ts';
import { clusterPreflightSteps } from '../../cluster/features/preflight.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { replacedFilesDir } from '../../kube/paths.ts';
import { absent, badInput, type Cluster, hostSet, type Play, play, type Step, tasks } from '../../lib/index.ts';
import type { ClusterPlaybook, Groups } from '../node-task.ts';
import { fatal, listFollowingChanges, nodeTasks, oneAtATime, playIf, summarizedAs } from '../node-task.ts';
import { prepareControlPlane } from './convert/control-plane.ts';
import { awaitEndpoint, updateConfigMaps } from './convert/endpoint.ts';
import { convertEtcd } from './convert/etcd.ts';
import { convertNode, finishHost, prepareHost } from './convert/node.ts';
import type { Conversion } from './convert/steps.ts';
import { checkSources, downloadAll } from './downloads.ts';
import { adoptionGuard } from './guard.ts';
import { backUpOnce, isUntouched, runPreflight, startEndpoint } from './prepare.ts';
import { surveyProbe } from './read/survey.ts';
import { isAfterConversion } from './site-steps.ts';

const followingChanges = { kind: 'adopt', id: 'site' };

function adoptionPlays(site: ClusterPlaybook, cluster: Cluster<Groups, ClusterVars>): readonly Play<ClusterVars>[] {
  const { group } = cluster;
  const all = group('controlPlane', 'workers', 'etcd');
  const nodes = group('controlPlane', 'workers');
  const controlPlanes = group('controlPlane');
  const workers = hostSet(nodes.hosts.filter((host) => isWorker(host) && !isEtcdMember(host)));
  const otherEtcdHosts = hostSet(all.hosts.filter((host) => isEtcdMember(host) && !isControlPlane(host)));
  const step = conversionSteps(cluster);
  const convertEtcdHost = step((each) => (isNode(each.host) ? convertNode(each) : finishHost(each)));
  const prepare = step(async (each) => {
    await prepareHost(each);
    await listFollowingChanges(each.context, followingChanges, 'the conversion');
  });
  return [
    play('Run adoption preflight checks', all, [step(runPreflight), step(checkSources)], fatal),
    playIf(play('Check the vars before the adoption', nodes, clusterPreflightSteps, fatal), isUntouched),

    play('Keep the previous files', all, [prepare], fatal),
    play('Prepare control-plane nodes', controlPlanes, [step(prepareControlPlane)], fatal),
    play('Back up etcd and PKI', controlPlanes, [step(backUpOnce)], fatal),

    play('Set up the API endpoint', all, [step(startEndpoint)], fatal),
    play('Wait for the API endpoint', nodes, [step(awaitEndpoint)], fatal),
    play('Download programs and packages', all, [step(downloadAll)], fatal),
    play("Update kubeadm's ConfigMaps", controlPlanes, [step(updateConfigMaps)], fatal),

    // Workers come first: they then use haproxy when the API servers restart.
    play('Adopt workers', workers, [step(convertNode)], oneAtATime),
    play('Adopt external etcd', group('etcd'), [step(convertEtcd)], oneAtATime),
    play('Adopt the other etcd hosts', otherEtcdHosts, [convertEtcdHost], oneAtATime),
    play('Adopt control-plane nodes', controlPlanes, [step(convertNode)], oneAtATime),

    ...site.build(cluster).map((each) => playIf(each, isAfterConversion)),
  ];
}

/** The guard has compared the files that the roles replace. Drift is left to `site`, whose `--check` can list its repair. */
const adoptionVars = (vars: ClusterVars): ClusterVars => ({
  ...vars,
  takeOver: true,
  kubeadm: { ...vars.kubeadm, repairDrift: false },
});

const withAdoptionVars = (original: Play<ClusterVars>): Play<ClusterVars> => ({
  ...original,
  steps: original.steps.map((step) => ({
    ...step,
    prepare: (host, ...rest) => step.prepare({ ...host, vars: adoptionVars(host.vars) }, ...rest),
  })),
});

/** Returns a function that creates a step for the hosts that have not been converted. */
function conversionSteps(cluster: Cluster<Groups, ClusterVars>) {
  const task = nodeTasks('adopt', cluster);
  return (run: (conversion: Conversion) => Promise<void>): Step<ClusterVars> =>
    task(async (each) => {
      const { read } = each.context;
      if (await read(needsAdoptionProbe(each.host))) await run({ ...each, survey: await read(surveyProbe) });
    });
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
      return adoptionPlays(site, cluster).map(withAdoptionVars).map(summarizedAs(followingChanges));
    },
  };
}
