import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { waitForApiServer } from '../../kube/api/waits.ts';
import { authorityFiles, suppliedAuthorities, usedAuthorities } from '../../kube/certificates/authorities.ts';
import {
  checkHostInGroup,
  findInitCandidate,
  hostApiServer,
  isHealthyControlPlane,
  listControlPlanes,
  readKubeadmState,
} from '../../kube/control-plane/nodes.ts';
import { recoverStaticPods } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { writeFileSets } from '../../kube/control-plane/stored-files.ts';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { awaitsRepair } from '../../kube/drift/node-state.ts';
import { createFirstKey } from '../../kube/encryption/node-setup.ts';
import { endpointStateProbe, waitForEndpointOpen, waitForEndpointReady } from '../../kube/endpoint/readiness.ts';
import { listFileSets } from '../../kube/kubeadm/component-files.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { clusterDefaultsShape, resolveKubernetes } from '../../kube/kubeadm/defaults.ts';
import { resetHost } from '../../kube/kubeadm/reset.ts';
import { clusterShape, formatEndpoint, kubeadmSettings } from '../../kube/kubeadm/settings.ts';
import type { KubeadmState } from '../../kube/kubeadm/state.ts';
import { pkiDir } from '../../kube/paths.ts';
import { listOtherHosts, queryHosts } from '../../kube/query-hosts.ts';
import { mayServeEndpoint, startStaticPods, writeBeforeInit } from '../../kube/static-pods/index.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { type Context, defineRole, type HostView, refused, reveal, secret } from '../../lib/index.ts';
import { decideInit, type InitDecision } from './decide-init.ts';
import { checkEndpointReachable } from './endpoint-check.ts';
import { checkExternalEtcd } from './external-etcd.ts';
import { initializedCluster } from './init-resource.ts';

export const kubeadmInitVars = z.strictObject({
  ...clusterShape,
  authorities: suppliedAuthorities,
  assumeNoCluster: kubeadmSettings.shape.assumeNoCluster,
});

type KubeadmInitVars = z.output<typeof kubeadmInitVars>;

const kubeadmInitInput = kubeadmInitVars
  .extend(clusterDefaultsShape)
  .transform(fromCatalogue((vars, catalogue) => ({ ...vars, ...resolveKubernetes(vars, catalogue) })));

const role = defineRole({
  name: 'kubeadm-init',
  vars: kubeadmInitInput,
  refuse({ controlPlaneGroup, assumeNoCluster }, host, inventory) {
    const names = listControlPlanes(inventory, controlPlaneGroup).map(({ name }) => name);
    return [
      ...checkHostInGroup(controlPlaneGroup, host),
      ...assumeNoCluster
        .filter((name) => !names.includes(name))
        .map((name) => ({
          message: `assumeNoCluster: ${name} is not a control-plane node`,
          fix: `list only hosts in ${controlPlaneGroup}`,
        })),
    ];
  },
  run: startCluster,
});

/**
 * Initializes the cluster if none exists. Run it on all control-plane nodes with `serial: 1`; only the first one that
 * has not failed in this run executes `kubeadm init`.
 */
export const kubeadmInit = withDefaults(kubeadmInitVars, role);

/** Initializes the cluster on this node, resumes an interrupted init, or does nothing. */
async function startCluster(context: Context, vars: KubeadmInitVars): Promise<void> {
  if (awaitsRepair(context)) return;
  const local = await readKubeadmState(context, vars);
  if (local.api === 'failing' && !local.initUnfinished) await recoverStaticPods(context, vars);
  const mayStart = local.initUnfinished || context.host.name === findInitCandidate(context, vars);
  if (!mayStart || isHealthyControlPlane(local)) return;
  const decision = await observeAndDecide(context, vars, local);
  switch (decision.action) {
    case 'nothing':
      return;
    case 'refuse':
      throw refused(decision.reason, { fix: decision.fix });
    case 'wait':
      return waitAndRetry(context, vars, decision.reason);
    default:
      context.note(`${decision.action.replaceAll('-', ' ')}: ${decision.reason}`);
      return runInit(context, vars, decision.action);
  }
}

async function observeAndDecide(context: Context, vars: KubeadmInitVars, local: KubeadmState): Promise<InitDecision> {
  const others = listOtherHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const results = await queryHosts(context, others, (handle) => readKubeadmState(handle, vars));
  return decideInit({
    name: context.host.name,
    local,
    others: results.map(({ host: { name }, answer }) => ({ name, state: answer })),
    assumeNoCluster: vars.assumeNoCluster,
    endpoint: formatEndpoint(vars),
    externalEtcdHasCluster: await checkExternalEtcd(context, vars),
    endpointState: usesLoadBalancer(context.host, vars) ? await context.read(endpointStateProbe(vars)) : 'silent',
  });
}

/** False if the endpoint is this host's own API server, which does not exist before init. */
function usesLoadBalancer({ name, address }: HostView, { endpoint, endpointPort, apiPort }: KubeadmInitVars): boolean {
  return endpointPort !== apiPort || (endpoint !== address && endpoint !== name);
}

async function waitAndRetry(context: Context, vars: KubeadmInitVars, reason: string): Promise<void> {
  context.note(`${reason}; waiting for it to start`);
  await context.ensure(waitForApiServer(context.host.name, hostApiServer(context.host, vars)));
  // The API server is ready now, so the recursion ends: the node is either healthy or has an unfinished init.
  if (!context.check) await startCluster(context, vars);
}

async function runInit(context: Context, vars: KubeadmInitVars, action: InitDecision['action']): Promise<void> {
  const { name, address } = context.host;
  const api = hostApiServer(context.host, vars);
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  // kubeadm init always creates a token. This one is short-lived and never shown; each join creates its own.
  const token = secret(`${randomBytes(3).toString('hex')}.${randomBytes(8).toString('hex')}`);
  const text = buildInitConfig({ settings: vars, machine: context.host, controlPlanes, token: reveal(token) });
  // Some external load balancers accept no connection until they have a healthy backend.
  if (usesLoadBalancer(context.host, vars) && vars.endpointMode !== 'external')
    await context.ensure(waitForEndpointOpen(vars));
  if (action === 'reset-and-init') await context.ensure(resetHost({ name, api }, vars, true));
  if (action !== 'resume' && !mayServeEndpoint(vars)) await checkEndpointReachable(context, vars);
  const authorities = action === 'resume' ? [] : authorityFiles(pkiDir, usedAuthorities(vars.authorities, vars));
  if (authorities.length > 0) await context.ensure(authorities);
  await writeFileSets(context, listFileSets(vars.files));
  await writeBeforeInit(context, vars);
  await createFirstKey(context, vars, action === 'resume');
  await context.ensure(initializedCluster({ name, address }, vars, secret({ text }), action === 'resume'));
  await context.ensure(waitForApiServer(name, api));
  await startStaticPods(context, vars);
  await context.ensure(waitForEndpointReady(vars));
}
