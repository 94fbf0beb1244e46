// A DaemonSet's controller counts each Node that is down as unavailable, so one such Node can stop a rolling update.

import { type Probe, type Resource, type Script, sh, waitFor } from '../../lib/index.ts';
import { withExplanation } from './explain.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import { conditionField, kindRows, listingProbe, type Rows } from './listing.ts';

interface DaemonPod {
  readonly daemonSet: string;
  readonly name: string;
  readonly node: string;
}

interface DaemonSets {
  readonly namespace: string;
  readonly names: readonly string[];
  /** How long a new pod may take to become Ready. */
  readonly seconds: number;
}

const generationLabel = '{.metadata.labels.pod-template-generation}';
const owner = '{.metadata.ownerReferences[0].kind}/{.metadata.ownerReferences[0].name}';

const rows = [
  kindRows('Node', ['{.metadata.name}', conditionField('Ready')]),
  kindRows('DaemonSet', [
    '{.metadata.name}',
    '{.spec.updateStrategy.type}',
    String.raw`{.metadata.annotations.deprecated\.daemonset\.template\.generation}`,
  ]),
  kindRows('Pod', ['{.metadata.name}', '{.spec.nodeName}', owner, generationLabel]),
].join('');

/** Lists the outdated pods on Ready Nodes, of each DaemonSet whose rolling update may be held up by a silent Node. */
function findStalledPods(getRows: Rows, names: readonly string[]): readonly DaemonPod[] {
  const readiness = new Map(getRows('Node').map(([name, ready]) => [name, ready]));
  if (![...readiness.values()].includes('Unknown')) return [];
  return getRows('DaemonSet').flatMap(([daemonSet = '', strategy, current]) => {
    if (!names.includes(daemonSet) || strategy !== 'RollingUpdate') return [];
    return getRows('Pod').flatMap(([name = '', node = '', controller, generation]) =>
      controller === `DaemonSet/${daemonSet}` && Number(generation) < Number(current) && readiness.get(node) === 'True'
        ? [{ daemonSet, name, node }]
        : [],
    );
  });
}

function stalledPodsProbe(api: ApiServer, { namespace, names }: DaemonSets): Probe<readonly DaemonPod[]> {
  const listing = { api, namespace, kinds: ['nodes', 'daemonsets', 'pods'], rows };
  return listingProbe('stalled-pods', listing, (getRows) => findStalledPods(getRows, names));
}

const healthRows =
  kindRows('Node', ['{.metadata.name}', conditionField('Ready')]) +
  kindRows('Pod', [owner, '{.spec.nodeName}', `${conditionField('Ready')}{.metadata.deletionTimestamp}`]);

// kubectl prints the Nodes first.
const checkPodsProgram = `$1 == "Node" && $3 == "True" { is_up[$2] = 1 }
$1 == "Pod" && $2 == owner && is_up[$3] { seen[$3] = 1; if ($4 != "True") { print "the pod on " $3 " is not Ready"; failed = 1 } }
END { if (is_up[node] && !seen[node]) { print node " has no pod"; failed = 1 }; exit failed }`;

/** Exits 0 if the DaemonSet has a pod on `node`, and all of its pods on Ready Nodes are Ready. */
const checkPods = (
  api: ApiServer,
  namespace: string,
  { daemonSet, node }: DaemonPod,
): Script => sh`${defineKubectl(api)}
rows=$(k -n ${namespace} get nodes,pods -o ${`jsonpath=${healthRows}`}) || exit 1
printf '%s\n' "$rows" | awk -F '|' -v owner=${`DaemonSet/${daemonSet}`} -v node=${node} ${checkPodsProgram}`;

/**
 * Continues rolling updates past Nodes that are down. Like the controller, it deletes one outdated pod at a time,
 * gracefully, and only while the others are Ready. The controller replaces the remaining pods when their Nodes return.
 */
export function rolledPastDownNodes(daemonSets: DaemonSets, api: ApiServer): Resource<readonly DaemonPod[]> {
  const { namespace, names, seconds } = daemonSets;
  const waitForPods = (pod: DaemonPod) =>
    withExplanation(
      waitFor(`the pods of daemonset/${pod.daemonSet} are Ready`, {
        until: checkPods(api, namespace, pod),
        seconds,
        fix: `read the logs of the pod that is not Ready: \`kubectl -n ${namespace} logs POD\``,
      }),
      api,
      () => ({ namespace, names: [pod.daemonSet] }),
    );
  return {
    kind: 'rollout',
    // It completes the change of the DaemonSet, which is what a plan lists.
    gate: true,
    id: `${names.join(', ')} past Nodes that are down`,
    probe: stalledPodsProbe(api, daemonSets),
    diff: (pods) => pods.map(({ name, node }) => ({ path: `pod on ${node}`, from: name, to: 'replaced' })),
    async apply(host, pods, prior) {
      for (const pod of pods) {
        const wait = waitForPods(pod);
        await wait.apply(host, { satisfied: false }, prior);
        const remove = sh`${defineKubectl(api)}
k -n ${namespace} delete pod ${pod.name} --ignore-not-found --wait=false`;
        await host.run(remove, { what: `replace the pod ${pod.name}` });
        await wait.apply(host, { satisfied: false }, prior);
      }
    },
  };
}
