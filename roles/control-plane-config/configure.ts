import { type Context, pkg, refused, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import {
  buildInitConfig,
  configMapEntry,
  controlPlaneComponents,
  controlPlaneTarget,
  defineKubectl,
  defineStackedEtcdctl,
  etcdTopology,
  findHealthyControlPlane,
  hostApiServer,
  listControlPlanes,
  type StaticPod,
  waitForApiServer,
  waitForEtcdMember,
} from '../../lib/kubernetes/internal.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { certificateFor, missingNames } from './certificate.ts';
import { clusterConfigurationIn, otherIdentity, withSettings } from './cluster-configuration.ts';
import { podAsWished } from './pod-as-wished.ts';
import { podChanges } from './pods.ts';
import { type Look, lookAt } from './state.ts';
import type { ControlPlaneConfigVars } from './vars.ts';

export async function configureControlPlane(context: Context, vars: ControlPlaneConfigVars): Promise<void> {
  const { host, ensure, read } = context;
  const api = hostApiServer(host, vars);
  const pods =
    etcdTopology(vars) === 'stacked' ? (['etcd', ...controlPlaneComponents] as const) : controlPlaneComponents;
  const config = configOf(context, vars);
  const look = await read(lookAt(pods, config, api));
  if (look === undefined) return;
  const recorded = withRecorded(look, config);
  const names = [vars.endpoint, vars.vip ?? [], vars.certSANs, host.name, host.address].flat();
  if (missingNames(look.certificate, names).length > 0) {
    await ensure(pkg('openssl'), certificateFor(names, config, api));
  }
  await startAnew(context, vars, look);
  if (recorded !== look.recorded && (await findHealthyControlPlane(context, vars))?.host.name === host.name) {
    await ensure(configMapEntry('kubeadm-config', 'ClusterConfiguration', recorded, api));
  }
}

function configOf({ host, inventory }: Context, vars: ControlPlaneConfigVars): string {
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  return buildInitConfig({ settings: vars, machine: { name: host.name, address: host.address }, controlPlanes });
}

/** @throws Refused where the vars say another cluster */
function withRecorded({ recorded }: Look, config: string): string {
  const wished = clusterConfigurationIn(config);
  const others = otherIdentity(recorded, wished);
  if (others.length > 0) {
    throw refused(`the vars say another cluster than this one: ${others.join('; ')}`, {
      fix: 'write them as they were: these cannot be changed on a cluster that stands',
    });
  }
  return withSettings(recorded, wished);
}

/** What differs restarts, one after the other with health between, while no load balancer sends anybody here. */
async function startAnew(context: Context, vars: ControlPlaneConfigVars, { pods }: Look): Promise<void> {
  const due = [...pods].filter(([, { have, wished }]) => wished !== '' && podChanges(have, wished).length > 0);
  if (due.length === 0) return;
  await context.ensure(pkg('openssl'));
  await takeOutOfService(context, vars);
  try {
    for (const [pod, { wished }] of due) await startPodAnew(context, vars, pod, wished);
  } catch (error) {
    // What did not work with its new settings has the old ones, and serves: clients need not wait for the next run.
    await returnToService(context, vars.controlPlaneGroup).catch(() => {});
    throw error;
  }
  await returnToService(context, vars.controlPlaneGroup);
}

async function startPodAnew(
  context: Context,
  vars: ControlPlaneConfigVars,
  pod: StaticPod,
  wished: string,
): Promise<void> {
  const { host, ensure } = context;
  await ensure(
    podAsWished(pod, wished, wellOf(context, vars, pod)),
    waitForApiServer(host.name, hostApiServer(host, vars)),
  );
  if (pod !== 'etcd') return;
  await ensure(
    waitForEtcdMember(
      host,
      defineStackedEtcdctl(controlPlaneTarget(context, vars)),
      `kubectl -n kube-system logs etcd-${host.name}`,
    ),
  );
}

/** Exits 0 when the pod works. */
function wellOf({ host }: Context, vars: ControlPlaneConfigVars, pod: StaticPod): Script {
  if (pod === 'etcd') {
    return sh`openssl s_client -connect ${`${host.address}:2379`} </dev/null 2>/dev/null | grep -q 'BEGIN CERTIFICATE'`;
  }
  if (pod === 'kube-apiserver') {
    return sh`${defineKubectl(hostApiServer(host, vars))}
k get --raw /readyz`;
  }
  const url = `https://127.0.0.1:${pod === 'kube-scheduler' ? 10259 : 10257}/healthz`;
  return sh`[ "$(curl -ks --noproxy '*' --max-time ${scaledTimeout(3)} ${url})" = ok ]`;
}
