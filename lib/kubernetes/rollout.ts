import { type RequiredFix, readFix } from '../compat/mend.ts';
import { type Resource, type Script, sh, waitFor } from '../index.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import { jsonpathRows, readRows, withSharedListingProbe } from './listing.ts';

const established = `jsonpath={range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="Established")].status} {end}`;

/**
 * Waits until the API serves these CustomResourceDefinitions. Asked for by a list on stdin: for names in its arguments,
 * kubectl holds itself back for seconds, and `kubectl wait` does too.
 */
export function waitForCrds(names: readonly string[], api: ApiServer): Resource<unknown> {
  const asked = {
    apiVersion: 'v1',
    kind: 'List',
    items: names.map((name) => ({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name },
    })),
  };
  return waitFor('the resource definitions are served', {
    until: sh`${defineKubectl(api)}
if ( ${discovered(names, api)}
); then exit 0; fi
is=$(printf %s ${JSON.stringify(asked)} | k get --ignore-not-found -o ${established} -f -) || exit 1
left=
for name in ${names}; do
  case " $is" in *" $name=True "*) ;; *) left="$left $name" ;; esac
done
[ -z "$left" ] || { echo "not established yet:$left"; exit 1; }`,
    seconds: 60,
    fix: 'look at `kubectl describe crd` of the one that is named',
  });
}

/**
 * Exits 0 when the API lists each of these `plural.group` in the preferred version of its group, as it does once they are established:
 * a few lines by curl, where kubectl fetches every definition with its whole schema.
 */
const discovered = (names: readonly string[], { address, port }: ApiServer): Script => sh`group=
for name in ${names}; do
  if [ "\${name#*.}" != "$group" ]; then
    group=\${name#*.} apis=${`https://${address}:${port}/apis`}
    served=$(peek "$apis/$group?pretty=false") || exit 1
    served=\${served#*'"preferredVersion":{"groupVersion":"'}
    served=$(peek "$apis/\${served%%'"'*}?pretty=false") || exit 1
  fi
  case $served in *'"name":"'"\${name%%.*}"'"'*) ;; *) exit 1 ;; esac
done`;

type Rollout = RequiredFix & {
  readonly namespace: string;
  /** `daemonset/calico-node`; at least one */
  readonly workloads: readonly string[];
  readonly seconds: number;
};

/** A daemonset and a deployment count in fields of their own: of each two one is there. */
const counts = [
  '{.kind}/{.metadata.name}',
  '{.metadata.generation}',
  '{.status.observedGeneration}',
  '{.spec.replicas}{.status.desiredNumberScheduled}',
  '{.status.updatedReplicas}{.status.updatedNumberScheduled}',
  '{.status.availableReplicas}{.status.numberAvailable}',
].join(',');

/** Waits until the controller of each workload has seen its latest version and every pod of it is up to date and available. */
export function waitForRollout(rollout: Rollout, api: ApiServer): Resource<unknown> {
  const { namespace, workloads, seconds } = rollout;
  const fix = readFix(rollout);
  const titles = workloads.map((what) =>
    what.replace(/^[^/]*/, (kind) => (kind === 'daemonset' ? 'DaemonSet' : 'Deployment')),
  );
  const rows = jsonpathRows('DaemonSet', counts) + jsonpathRows('Deployment', counts);
  const listing = { api, namespace, kinds: ['daemonsets', 'deployments'], rows };
  const until = sh`${readRows(listing)}
done_with() {
  while IFS=, read -r what generation observed wished updated available; do
    [ "$what" = "$1" ] || continue
    [ "$generation" = "$observed" ] && [ "\${wished:-0}" -gt 0 ] && [ "$wished" = "$updated" ] && [ "$wished" = "$available" ] && return
    echo "$what: generation $generation, observed $observed; wished \${wished:-0}, updated \${updated:-0}, available \${available:-0}"
    return 1
  done
  echo "there is no $1 in" ${namespace}
  return 1
}
code=0
for title in ${titles}; do printf '%s\n' "$rows" | done_with "$title" || code=1; done
exit $code`;
  const id = `${workloads.join(', ')} ${workloads.length > 1 ? 'are' : 'is'} rolled out`;
  return withSharedListingProbe(listing, waitFor(id, { until, seconds, fix }));
}

/** Waits until every Node that is registered is Ready, which it becomes by its network. */
export function waitForNodesReady(seconds: number, api: ApiServer): Resource<unknown> {
  const ready = '.status.conditions[?(@.type=="Ready")]';
  const rows = jsonpathRows('Node', `{.metadata.name}: Ready={${ready}.status} {${ready}.reason}`);
  const listing = { api, namespace: 'kube-system', kinds: ['nodes'], rows };
  const until = sh`${readRows(listing)}
! printf '%s\n' "$rows" | grep -v ': Ready=True '`;
  const fix = 'look at `kubectl describe node` of one of them, and at the pods of the network plugin';
  return withSharedListingProbe(listing, waitFor('every Node is Ready', { until, seconds, fix }));
}
