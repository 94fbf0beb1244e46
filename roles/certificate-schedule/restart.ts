// The part of the timer's program that restarts the control plane of one node, as `renew` does.

import type { NamedApiServer } from '../../kube/api/kubectl.ts';
import { type CertificateLayout, listConsumers } from '../../kube/certificates/catalog.ts';
import { annotation, awaitProcesses } from '../../kube/certificates/restart.ts';
import { controlPlaneComponents, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { restartStaticPods, stagedManifestPath } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { etcdPeerUrl } from '../../kube/etcd/members.ts';
import { lines, type Script, scaledTimeout, sh } from '../../lib/index.ts';

export interface RestartInput extends CertificateLayout {
  readonly api: NamedApiServer;
  /** Set if every node has a haproxy that tries another API server when this one refuses a connection. */
  readonly hasFailover: boolean;
}

const lease = 'konverge-certificates';
/** Longer than the restart of four components with their rollback. */
const leaseSeconds = 3600;

/** Defines `take_lease`, which succeeds on one control-plane node at a time. */
const defineLease = (name: string): Script => sh`take_lease() {
  spec=$(printf '"spec":{"holderIdentity":"%s","acquireTime":"%s"}' ${name} "$(date -u +%FT%T.000000Z)")
  printf '{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"%s"},%s}' ${lease} "$spec" |
    k -n kube-system create -f - >/dev/null 2>&1 && return 0
  held=$(k -n kube-system get lease ${lease} -o 'jsonpath={.spec.holderIdentity} {.spec.acquireTime} {.metadata.resourceVersion}') || return 1
  set -- $held
  [ $# = 3 ] && since=$(date -d "$2" +%s) || return 1
  age=$(($(date +%s) - since))
  [ "$1" = ${name} ] || [ "$age" -gt ${leaseSeconds} ] || { echo "$1 is restarting its components"; return 1; }
  k -n kube-system patch lease ${lease} --type merge -p "{\"metadata\":{\"resourceVersion\":\"$3\"},$spec}" >/dev/null
}
release_lease() { k -n kube-system delete lease ${lease} --ignore-not-found >/dev/null; }`;

const readyPods =
  'jsonpath={range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="Ready")].status}{"\\n"}{end}';

const defineHealthy = ({ etcd }: RestartInput): Script => sh`is_healthy() {
  k get --raw /readyz >/dev/null || return 1
  pods=$(k -n kube-system get pods -l ${`component in (etcd,${controlPlaneComponents.join(',')})`} -o ${readyPods}) || return 1
  ! printf '%s\n' "$pods" | sed -n '/=True$/!s/=.*/ is not Ready/p' | grep . || return 1
  ${etcd.external === undefined ? sh`e endpoint health --cluster >/dev/null 2>&1 || { echo 'etcd is not healthy'; return 1; }` : sh`:`}
}`;

/** An awk program that sets the annotation of a static pod, as `withAnnotation` does. */
export const annotateProgram = sh`
/^[a-z]/ { in_metadata = /^metadata:/ }
NR == FNR { if (in_metadata && /^  annotations:$/) has_section = 1; next }
in_metadata && $1 == key ":" { next }
{ print }
in_metadata && (has_section ? /^  annotations:$/ : /^metadata:/) {
  if (!has_section) print "  annotations:"
  print "    " key ": \"" value "\""
}`;

/** etcdctl fails unless this member is the leader and has a successor, and then nothing needs to move. */
const handOverLeadership = (api: NamedApiServer): Script => sh`(${defineStackedEtcdctl(api)}
  successor=$(e member list | grep -vF ${`, ${etcdPeerUrl(api.address)},`} | grep ', false$' | head -n 1 | cut -d, -f1)
  [ -z "$successor" ] || e move-leader "$successor") >/dev/null 2>&1`;

/**
 * The timer cannot drain the haproxy of another node, and a stopping API server drops the connections that have not sent
 * their request yet. So new ones are refused shortly before, and haproxy takes them elsewhere. A unit of its own removes
 * the rule, so that a killed program cannot leave it behind.
 */
function refuseNewConnections({ address, port }: NamedApiServer): Script {
  const rule = `INPUT -d ${address} -p tcp --syn --dport ${port} -j REJECT --reject-with tcp-reset`;
  return sh`systemd-run --quiet --collect sh -c ${`iptables -w -I ${rule} && sleep 10 && iptables -w -D ${rule}`} && sleep 1`;
}

/** The components restart together, because an API server without its etcd member would fail the requests that it accepts. */
function defineRestartComponents(input: RestartInput): Script {
  const { api } = input;
  const pods = listConsumers(input).map(({ name }) => name);
  const stage = pods.map((pod) => {
    const path = staticPodManifestPath(pod);
    return sh`annotate ${path} ${path} >${stagedManifestPath(pod)} || exit 1`;
  });

  return sh`restart_components() (
  echo restarting ${pods}
  umask 077
  annotate() { awk -v key=${annotation} -v value="$(date -u +%FT%TZ)" ${annotateProgram.text} "$@"; }
${lines(
  ...stage,
  ...(pods.includes('etcd') ? [handOverLeadership(api)] : []),
  ...(input.hasFailover ? [refuseNewConnections(api)] : []),
)}
  ( ${restartStaticPods(pods, api)}
  ) || exit 1
  ${awaitProcesses(pods)}
)`;
}

/** Defines `restart_in_turn`, which returns 75 while another node restarts or the control plane is unhealthy. It needs `k`. */
export const defineRestart = (input: RestartInput): Script => sh`${defineLease(input.api.name)}
${defineHealthy(input)}
${defineRestartComponents(input)}
await_health() {
  n=0
  until problem=$(${defineStackedEtcdctl(input.api)}
    is_healthy 2>&1); do
    n=$((n + 1)); [ $n -lt ${scaledTimeout(90)} ] || { echo "the control plane did not recover: $problem" >&2; return 1; }
    sleep 2
  done
}
restart_in_turn() {
  take_lease || return 75
  if (${defineStackedEtcdctl(input.api)}
    is_healthy); then restart_components && await_health; code=$?; else code=75; fi
  release_lease
  return $code
}`;
