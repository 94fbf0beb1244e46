// Deletes Typha after a change to the variant plain. It has no TLS, so it must not stay when nothing uses it.

import { type Context, command, type Probe, type Resource, sh } from '../../lib/index.ts';
import { abbreviateNames } from '../../lib/internal.ts';
import { type ApiServer, apiProbe, defineKubectl } from '../api/kubectl.ts';
import { findStalledFaults, limitWait, listStalledNodes } from '../diagnosis/earlier-faults.ts';
import { waitForPlugin } from '../network/rollout.ts';
import type { CalicoState } from './state.ts';
import type { CalicoVars } from './vars.ts';

const printRows = (spec: string): string =>
  `jsonpath={range .items[*]}{.kind}/{.metadata.name},{.metadata.deletionTimestamp},{${spec}.containers[*].env[*].name}{"\\n"}{end}`;

/** What has a variable that directs calico-node to Typha. */
interface Clients {
  /** Such a variable of the DaemonSet. An apply does not remove one that another field manager has set too. */
  readonly variable: string | undefined;
  /** Terminating pods do not count, because their Node may be down. */
  readonly pods: readonly string[];
}

const listClients = sh`k -n kube-system get daemonsets --field-selector metadata.name=calico-node -o ${printRows('.spec.template.spec')} &&
  k -n kube-system get pods -l k8s-app=calico-node -o ${printRows('.spec')}`;

function parseClients(text: string): Clients {
  const rows = [...text.matchAll(/^(\w+)\/([^,]+),,.*\b(FELIX_TYPHA(?:K8SSERVICENAME|ADDR))\b/gm)];
  return {
    variable: rows.find(([, kind]) => kind === 'DaemonSet')?.[3],
    pods: rows.flatMap(([, kind, name = '']) => (kind === 'Pod' ? [name] : [])),
  };
}

const clientsProbe = (api: ApiServer): Probe<Clients> => apiProbe('typha-clients', api, listClients, parseClients);

/** The Deployment is deleted last, because `calicoStateProbe` finds Typha by it. */
const typhaDeleted = (api: ApiServer): Resource<unknown> =>
  command('delete Typha', {
    changes: [{ path: 'delete the Deployment calico-typha, with its Service and PodDisruptionBudget' }],
    unless: sh`${defineKubectl(api)}
found=$(k -n kube-system get deployment calico-typha --ignore-not-found -o name) && [ -z "$found" ]`,
    run: sh`${defineKubectl(api)}
k -n kube-system delete poddisruptionbudget,service calico-typha --ignore-not-found &&
  k -n kube-system delete deployment calico-typha --ignore-not-found`,
  });

/** Waits until calico-node has rolled out, and returns the pods that still use Typha. */
async function replaceClients(context: Context, api: ApiServer, seconds: number): Promise<readonly string[]> {
  const timeout = limitWait(await findStalledFaults(context, api), seconds);
  const down = new Set([...context.failedHosts, ...listStalledNodes()]);
  const rollout = { workloads: ['daemonset/calico-node'], namespace: 'kube-system', timeout };
  await context.ensure(...waitForPlugin(rollout, api, down, context.check));

  return context.check ? [] : (await context.read(clientsProbe(api))).pods;
}

/** Call it after the manifest is applied. `state` is from before that. */
export async function removeUnusedTypha(
  context: Context,
  api: ApiServer,
  { typha, usesTypha }: Pick<CalicoState, 'typha' | 'usesTypha'>,
  { variant, timeout }: Pick<CalicoVars, 'variant' | 'timeout'>,
): Promise<void> {
  if (variant !== 'plain' || typha === undefined) return;
  const keep = (reason: string): void => context.note(`calico.variant is plain, but Typha stays, because ${reason}`);
  if (typha === 'foreign') return keep('konverge did not install it');

  const { variable, pods } = await context.read(clientsProbe(api));
  // Under `--check`, the manifest has not removed the variable yet.
  const isRemovalPlanned = context.check && usesTypha;
  if (variable !== undefined && !isRemovalPlanned) {
    const unset = `kubectl -n kube-system set env daemonset/calico-node ${variable}-`;
    return keep(`another field manager has set ${variable}: run ${unset}, and then run again`);
  }

  const remaining = pods.length === 0 ? [] : await replaceClients(context, api, timeout);
  if (remaining.length > 0) return keep(`pods use it: ${abbreviateNames(remaining)}. Run again once they are replaced`);
  await context.ensure(typhaDeleted(api));
}
