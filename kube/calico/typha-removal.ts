// Deletes Typha after a change to the variant plain. It has no TLS, so it must not stay when nothing uses it.

import { type Context, command, type Probe, type Resource, sh } from '../../lib/index.ts';
import { abbreviateNames } from '../../lib/internal.ts';
import { type ApiServer, apiProbe, defineKubectl } from '../api/kubectl.ts';
import { findStalledFaults, listStalledNodes } from '../diagnosis/earlier-faults.ts';
import { waitForPlugin } from '../network/rollout.ts';
import type { CalicoState } from './state.ts';
import type { CalicoVars } from './vars.ts';

const podRows =
  'jsonpath={range .items[*]}{.metadata.name},{.metadata.deletionTimestamp},{.spec.containers[*].env[*].name}{"\\n"}{end}';

/** Lists the pods of calico-node that connect to Typha. One that is terminating may be on a Node that is down. */
const clientsProbe = (api: ApiServer): Probe<readonly string[]> =>
  apiProbe('typha-clients', api, sh`k -n kube-system get pods -l k8s-app=calico-node -o ${podRows}`, (text) =>
    text.split('\n').flatMap((row) => /^([^,]+),,.*\bFELIX_TYPHA(?:K8SSERVICENAME|ADDR)\b/.exec(row)?.[1] ?? []),
  );

/** `calicoStateProbe` finds Typha by its Service, so an interrupted run must leave that. */
const typhaDeleted = (api: ApiServer): Resource<unknown> =>
  command('delete Typha', {
    changes: ['PodDisruptionBudget', 'Deployment', 'Service'].map((kind) => ({
      path: `delete the ${kind} calico-typha`,
    })),
    unless: sh`${defineKubectl(api)}
found=$(k -n kube-system get service calico-typha --ignore-not-found -o name) && [ -z "$found" ]`,
    run: sh`${defineKubectl(api)}
k -n kube-system delete poddisruptionbudget,deployment calico-typha --ignore-not-found &&
  k -n kube-system delete service calico-typha --ignore-not-found`,
  });

/** Call it after the manifest is applied. `state` is from before that. */
export async function removeUnusedTypha(
  context: Context,
  api: ApiServer,
  { typha }: Pick<CalicoState, 'typha'>,
  { variant, timeout }: Pick<CalicoVars, 'variant' | 'timeout'>,
): Promise<void> {
  if (variant !== 'plain' || typha === undefined) return;
  if (typha === 'foreign') {
    context.note('calico.variant is plain, but the cluster has a Typha. It stays, because konverge did not install it');
    return;
  }

  await findStalledFaults(context, api);
  const down = new Set([...context.failedHosts, ...listStalledNodes()]);
  const rollout = { workloads: ['daemonset/calico-node'], namespace: 'kube-system', timeout };
  await context.ensure(...waitForPlugin(rollout, api, down, context.check));

  // Under `--check`, the pods are those that the rollout will replace.
  const clients = context.check ? [] : await context.read(clientsProbe(api));
  if (clients.length === 0) await context.ensure(typhaDeleted(api));
  else
    context.note(
      `Typha stays while calico-node uses it: ${abbreviateNames(clients)}. Run again once these pods are replaced`,
    );
}
