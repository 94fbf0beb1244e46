import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import {
  findMisrecordedPods,
  type RecordedPod,
  recordedPodsProbe,
  sandboxesProbe,
} from '../../kube/network/pod-addresses.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { type AnyResource, type Context, lines, output, type Script, sh } from '../../lib/index.ts';
import { abbreviateNames, formatCount, groupBy, planned } from '../../lib/internal.ts';

const formatPods = (pods: readonly RecordedPod[]): string =>
  abbreviateNames(pods.map(({ namespace, name }) => `${namespace}/${name}`));

const podsRecreated = (run: Script): AnyResource =>
  output('recreate the pods whose address has changed', { run, parse: () => undefined });

/**
 * Recreates the pods that have had a new address since the backup, as after a reboot of their node. The restored records
 * list those addresses as free, so new pods would get them and fail to start.
 */
export async function recreateMisrecordedPods(context: Context, api: ApiServer): Promise<void> {
  if (context.check) {
    const { kind, id } = podsRecreated(sh`:`);
    await context.ensure(planned(kind, id, [{ path: id, dependsOn: "Calico's records in the backup" }]));
    return;
  }
  const recorded = await context.read(recordedPodsProbe(api));
  if (recorded.length === 0) return;
  const answers = await queryHosts(context, context.inventory, (handle) => handle.read(sandboxesProbe));
  const pods = findMisrecordedPods(
    recorded,
    answers.flatMap(({ answer = [] }) => answer),
  );
  const managed = pods.filter(({ hasController }) => hasController);
  const unmanaged = pods.filter(({ hasController }) => !hasController);
  if (managed.length > 0) {
    const deletions = [...groupBy(managed, ({ namespace }) => namespace)].map(
      ([namespace, own]) =>
        sh`k -n ${namespace} delete pods ${own.map(({ name }) => name)} --ignore-not-found --wait=false || exit`,
    );
    const run = lines(defineKubectl(api, 120), ...deletions);
    await context.ensure(podsRecreated(run));
    context.note(
      `recreated ${formatCount(managed.length, 'pod')} with a new address since the backup: ${formatPods(managed)}`,
    );
  }
  if (unmanaged.length > 0) {
    context.note(
      `Calico's records list the addresses of these pods as free, and no controller would recreate them: ${formatPods(unmanaged)}. Delete and create them again`,
    );
  }
}
