// The clients in the cluster that depend on the old CA or the old service account key.

import { type AdmissionPolicy, checkAdmission } from '../../kube/api/admission.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { apiProbe, defineKubectl } from '../../kube/api/kubectl.ts';
import { waitForRollout } from '../../kube/api/waits.ts';
import type { Context, Diagnostic, Probe } from '../../lib/index.ts';
import { command, lines, sh } from '../../lib/index.ts';

const rows = (fields: readonly string[], items = '*'): string =>
  `jsonpath={range .items[${items}]}${fields.join('|')}{"\\n"}{end}`;

const pods = rows([
  'Pod {.metadata.namespace}/{.metadata.name}',
  '{.spec.volumes[*].projected.sources[*].serviceAccountToken.path}',
  '{.status.containerStatuses[*].state.running.startedAt} {.status.initContainerStatuses[*].state.running.startedAt}',
  '{.metadata.deletionTimestamp}',
]);
const secrets = rows(['Secret {.metadata.namespace}/{.metadata.name}', 'token', '{.metadata.creationTimestamp}']);

/**
 * Lists the token Secrets, and the pods with a service account token, that are older than `since`. Most clients read
 * the CA only when they start.
 */
export const oldClientsProbe = (api: ApiServer, since: number): Probe<readonly string[]> =>
  apiProbe(
    'old-clients',
    api,
    sh`k get pods --all-namespaces -o ${pods} &&
k get secrets --all-namespaces --field-selector type=kubernetes.io/service-account-token -o ${secrets}`,
    (text) =>
      text.split('\n').flatMap((line) => {
        const [name = '', token, times = '', deleted] = line.split('|');
        return token && !deleted && times.split(' ').some((time) => Date.parse(time) <= since) ? name : [];
      }),
  );

const workloads = rows([
  '{.kind}/{.metadata.name}',
  '{.status.replicas}{.status.currentNumberScheduled}',
  '{.status.availableReplicas}{.status.numberAvailable}',
  '{.spec.updateStrategy.type}{.spec.paused}',
]);

interface SystemWorkload {
  readonly name: string;
  readonly isAvailable: boolean;
}

/** Lists the workloads in kube-system that have pods, and that replace them when their template changes. */
export const systemWorkloadsProbe = (api: ApiServer): Probe<readonly SystemWorkload[]> =>
  apiProbe('system-workloads', api, sh`k -n kube-system get daemonsets,deployments -o ${workloads}`, (text) =>
    [...text.matchAll(/^([^|\s]+)\|[1-9]\d*\|(\d*)\|(?:RollingUpdate)?$/gm)].map(([, name = '', available]) => ({
      name: name.toLowerCase(),
      isAvailable: Number(available) > 0,
    })),
  );

/** Checks that the API server admits `restartSystemWorkloads`, for the workloads that it waits for. */
export async function checkSystemRestarts(
  context: Pick<Context, 'read' | 'note'>,
  api: ApiServer,
  { ignoreAdmissionErrors }: AdmissionPolicy,
): Promise<readonly Diagnostic[]> {
  const available = (await context.read(systemWorkloadsProbe(api))).filter(({ isAvailable }) => isAvailable);
  const restarted = available.map(({ name }) => ({
    kind: name.startsWith('daemonset/') ? 'DaemonSet' : 'Deployment',
    namespace: 'kube-system',
    name: name.slice(name.indexOf('/') + 1),
  }));
  return checkAdmission(context, { api, workloads: restarted, updates: restarted, ignoreAdmissionErrors });
}

/**
 * Does what `kubectl rollout restart` does, one workload at a time, and once for each value of `since`. It does not wait
 * for one that is unavailable already: that may be broken for good, or only since the API servers have restarted.
 */
export async function restartSystemWorkloads({ read, ensure }: Context, api: ApiServer, since: number): Promise<void> {
  const time = new Date(since).toISOString();
  const patch = { spec: { template: { metadata: { annotations: { 'konverge/ca-rotated': time } } } } };
  for (const { name, isAvailable } of await read(systemWorkloadsProbe(api))) {
    const fix = `check the pods of ${name} in kube-system, then run again`;
    await ensure(
      command(name, {
        what: 'restart its pods',
        unless: lines(defineKubectl(api), sh`k -n kube-system get ${name} -o yaml | grep -qF ${time}`),
        run: lines(defineKubectl(api), sh`k -n kube-system patch ${name} -p ${JSON.stringify(patch)}`),
      }),
      isAvailable && waitForRollout({ namespace: 'kube-system', workloads: [name], seconds: 300, fix }, api),
    );
  }
}
