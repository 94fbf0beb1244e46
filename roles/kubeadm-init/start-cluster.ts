import { randomBytes } from 'node:crypto';
import { type Context, type HostView, refused, reveal, secret } from '../../lib/index.ts';
import {
  buildInitConfig,
  endpointStateProbe,
  findInitCandidate,
  formatEndpoint,
  hostApiServer,
  isHealthyControlPlane,
  type KubeadmState,
  listControlPlanes,
  listOtherHosts,
  queryHosts,
  readKubeadmState,
  resetHost,
  waitForApiServer,
  waitForEndpointOpen,
  waitForEndpointReady,
} from '../../lib/kubernetes/internal.ts';
import { decideInit, type InitDecision } from './decide-init.ts';
import { askRegistry } from './external-etcd.ts';
import { kubeadmInit } from './init-resource.ts';
import type { KubeadmInitVars } from './vars.ts';

/** One control plane’s turn: it starts the cluster, takes up an init that died on it, or sees that there is nothing to do. */
export async function startCluster(context: Context, vars: KubeadmInitVars): Promise<void> {
  const own = await readKubeadmState(context, vars);
  const mayStart = own.initUnfinished || context.host.name === findInitCandidate(context, vars);
  if (!mayStart || isHealthyControlPlane(own)) return;
  const decision = await decideHere(context, vars, own);
  switch (decision.act) {
    case 'nothing':
      return;
    case 'refuse':
      throw refused(decision.why, { fix: decision.fix });
    case 'wait':
      return waitForOwn(context, vars, decision.why);
    default:
      context.note(`${decision.act.replaceAll('-', ' ')}: ${decision.why}`);
      return start(context, vars, decision.act);
  }
}

async function decideHere(context: Context, vars: KubeadmInitVars, own: KubeadmState): Promise<InitDecision> {
  const others = listOtherHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const answers = await queryHosts(context, others, (reach) => readKubeadmState(reach, vars));
  return decideInit({
    name: context.host.name,
    own,
    others: answers.map(({ host: { name }, answer }) => ({ name, witness: answer })),
    assumeNoCluster: vars.assumeNoCluster,
    endpoint: formatEndpoint(vars),
    registry: await askRegistry(context, vars),
    endpointState: isBalanced(context.host, vars) ? await context.read(endpointStateProbe(vars)) : 'silent',
  });
}

/** false = the endpoint is the API server of this host itself, which is not there before init */
function isBalanced({ name, address }: HostView, { endpoint, endpointPort, apiPort }: KubeadmInitVars): boolean {
  return endpointPort !== apiPort || (endpoint !== address && endpoint !== name);
}

async function waitForOwn(context: Context, vars: KubeadmInitVars, why: string): Promise<void> {
  context.note(`${why}; it is given time to come up`);
  await context.ensure(waitForApiServer(context.host.name, hostApiServer(context.host, vars)));
  // Now it answers, so this ends: either it is healthy, or its init had never been finished.
  if (!context.check) await startCluster(context, vars);
}

type Start = 'init' | 'reset-and-init' | 'resume';

async function start(context: Context, vars: KubeadmInitVars, act: Start): Promise<void> {
  const { name, address } = context.host;
  const api = hostApiServer(context.host, vars);
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  // Of init’s own making is only this token: short-lived, and nobody is told. Each join gets one for itself.
  const token = secret(`${randomBytes(3).toString('hex')}.${randomBytes(8).toString('hex')}`);
  const text = buildInitConfig({ settings: vars, machine: context.host, controlPlanes, token: reveal(token) });
  if (isBalanced(context.host, vars)) await context.ensure(waitForEndpointOpen(vars));
  if (act === 'reset-and-init') await context.ensure(resetHost({ name, api }, vars, true));
  await context.ensure(kubeadmInit({ name, address }, vars, secret({ text }), act === 'resume'));
  await context.ensure(waitForApiServer(name, api), waitForEndpointReady(vars));
}
