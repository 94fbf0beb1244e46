// The gate between two nodes. A drain records its workloads on the Node, so that a repeated run stops at the same gate.

import { z } from 'zod';
import type { AnyResource, Resource, Script } from '../../lib/index.ts';
import { command, lines, sh, waitFor } from '../../lib/index.ts';
import { type Subjects, withExplanation } from '../api/explain.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { defineKubectl } from '../api/kubectl.ts';

const annotation = 'konverge/evicted';

const printRecord = (node: string): Script =>
  sh`k get node ${node} --ignore-not-found -o ${`jsonpath={.metadata.annotations.${annotation}}`}`;

const readyOwners =
  'jsonpath={range .items[*]}{.status.conditions[?(@.type=="Ready")].status} {.metadata.namespace}/{.metadata.ownerReferences[0].kind}/{.metadata.ownerReferences[0].name}{"\\n"}{end}';

/** Adds the owner of each Ready pod to the record, as `NAMESPACE/KIND/NAME`. `-` keeps the record from being empty. */
export const recordWorkloads = (node: string, via: ApiServer): Script => sh`${defineKubectl(via)}
earlier=$(${printRecord(node)}) && pods=$(k get pods --all-namespaces --field-selector spec.nodeName=${node} -o ${readyOwners}) || exit 1
owners=$(printf '%s\n' "$pods" | awk '/^True .*\/(ReplicaSet|StatefulSet)\// && !seen[$2]++ { printf " %s", $2 }')
k annotate node ${node} --overwrite ${`${annotation}=`}"\${earlier:--}$owners"`;

export interface Gate {
  readonly pauseSeconds?: number | undefined;
  readonly workloadSeconds?: number | undefined;
}

export const hasGate = ({ pauseSeconds, workloadSeconds }: Gate): boolean =>
  (pauseSeconds ?? workloadSeconds) !== undefined;

/** Finds the workload in the output of `waitForWorkloads`. */
function findWorkload(output: string): Subjects | undefined {
  const [, namespace, name] = /^(\S+)\/\w+\/(\S+) has /m.exec(output) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, names: [name] };
}

const readyNodes =
  'jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}{"\\n"}{end}';
const podOwners =
  'jsonpath={range .items[*]}{.spec.nodeName} {.metadata.namespace}/{.metadata.ownerReferences[0].kind}/{.metadata.ownerReferences[0].name}{"\\n"}{end}';

/** Defines `count_stranded OWNER`. A StatefulSet does not replace a pod on a Node that is down. */
const defineCountStranded: Script = sh`count_stranded() {
  case $1 in */StatefulSet/*) ;; *) echo 0; return ;; esac
  { k get nodes -o ${readyNodes}; k -n "\${1%%/*}" get pods -o ${podOwners}; } |
    awk -v owner="$1" '$2 == "Unknown" { down[$1] = 1 } $2 == owner && ($1 in down) { n++ } END { print n + 0 }'
}`;

const waitForWorkloads = (node: string, via: ApiServer, seconds: number): Resource<unknown> =>
  waitFor(`the workloads that were evicted from ${node} are available`, {
    until: sh`${defineKubectl(via)}
${defineCountStranded}
owners=$(${printRecord(node)}) || exit 1
for owner in \${owners#-}; do
  counts=$(k -n "\${owner%%/*}" get "\${owner#*/}" --ignore-not-found -o 'jsonpath={.status.availableReplicas}/{.spec.replicas}') || exit 1
  available=\${counts%/*} desired=\${counts#*/}
  [ "\${available:-0}" -ge "\${desired:-0}" ] ||
    [ $((\${available:-0} + $(count_stranded "$owner"))) -ge "$desired" ] ||
    { echo "$owner has \${available:-0} of $desired replicas"; exit 1; }
done`,
    seconds,
    every: 2,
    fix: 'repair that workload and run again, or pass this gate with -e drain.workloadSeconds=0',
  });

/** Runs on the control-plane node `via` after the Node is uncordoned. Does nothing unless the Node has been drained. */
export function passedGate(
  node: string,
  via: ApiServer,
  { pauseSeconds = 0, workloadSeconds = 0 }: Gate,
): readonly AnyResource[] {
  const paused = command(`gate after ${node}`, {
    what: pauseSeconds > 0 ? `pause for ${pauseSeconds} s` : 'continue',
    unless: lines(defineKubectl(via), sh`record=$(${printRecord(node)}) && [ -z "$record" ]`),
    run: lines(defineKubectl(via), sh`sleep ${pauseSeconds} && k annotate node ${node} ${`${annotation}-`}`),
    timeout: pauseSeconds + 60,
  });
  const waits =
    workloadSeconds > 0 ? [withExplanation(waitForWorkloads(node, via, workloadSeconds), via, findWorkload)] : [];
  // The other nodes of a batch are uncordoned through the same host.
  return [...waits, paused].map((resource) => ({
    ...resource,
    gate: true,
    concurrent: true,
  }));
}

/** The var of the roles that drain. */
export const recordsForGate = z
  .boolean()
  .optional()
  .describe('record the evicted workloads on the Node, for drainGateStep');
