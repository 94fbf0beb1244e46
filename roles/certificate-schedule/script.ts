import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { appendChain } from '../../kube/certificates/authorities.ts';
import {
  type CertificateLayout,
  type Consumer,
  listCertificates,
  listConsumers,
} from '../../kube/certificates/catalog.ts';
import { annotation } from '../../kube/certificates/restart.ts';
import { copyAdminConf, hasAdminConf } from '../../kube/certificates/user-kubeconfig.ts';
import {
  controlPlaneComponents,
  printStaticPodPid,
  staticPodManifestPath,
} from '../../kube/control-plane/static-pod.ts';
import { replaceStaticPod, staticPodHealthCheck } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { rotationMarker } from '../../kube/paths.ts';
import { lines, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { defineRenewEtcd, type EtcdRenewal } from './etcd.ts';

interface RenewalInput extends CertificateLayout {
  readonly api: ApiServer & { readonly name: string };
  readonly days: number;
  readonly users: readonly string[];
  /** Set if konverge manages an external etcd. */
  readonly etcdRenewal?: EtcdRenewal | undefined;
}

/** The file that a run of konverge locks on each host. */
const hostLock = '/run/konverge.lock';
const lease = 'konverge-certificates';
/** Longer than the restart of four components with their rollback. */
const leaseSeconds = 3600;
const waitSeconds = 1800;

/** Defines `locked COMMAND`, which returns 75 while konverge runs on this host. */
const defineLocked = sh`locked() (
  exec 9>>${hostLock} && flock -n 9 || exit 75
  echo 'the certificate renewal timer' >${hostLock}
  [ ! -e ${rotationMarker} ] || { echo 'the CAs are being rotated: finish npx konverge rotate-ca' >&2; exit 1; }
  "$@"
)`;

/** kubeadm takes the lifetime from the ConfigMap kubeadm-config. A kubeconfig contains its certificate and key. */
const defineRenew = (input: RenewalInput): Script => sh`part() {
  case $1 in *.conf) sed -n "s/^ *client-$2-data: *//p" "$1" | base64 -d ;; *) cat "\${1%.crt}.$3" ;; esac
}
renew_if_due() {
  [ -f "$2" ] || return 0
  part "$2" certificate crt | openssl x509 -noout -checkend ${input.days * 86_400} >/dev/null &&
    [ "$(part "$2" certificate crt | openssl x509 -noout -pubkey)" = "$(part "$2" key key | openssl pkey -pubout)" ] &&
    return 0
  kubeadm certs renew "$1" </dev/null
}
renew() {
${lines(
  ...listCertificates(input).map(({ name, path }) => sh`renew_if_due ${name} ${path} || return 1`),
  sh`${appendChain} || return 1`,
  ...input.users.map((user) => sh`( ${hasAdminConf(user)} ) || ( ${copyAdminConf(user)} ) || return 1`),
)}
}`;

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

const defineHealthy = ({ etcd }: RenewalInput): Script => sh`is_healthy() {
  k get --raw /readyz >/dev/null || return 1
  pods=$(k -n kube-system get pods -l ${`component in (etcd,${controlPlaneComponents.join(',')})`} -o ${readyPods}) || return 1
  ! printf '%s\n' "$pods" | sed -n '/=True$/!s/=.*/ is not Ready/p' | grep . || return 1
  ${etcd.external === undefined ? sh`e endpoint health --cluster >/dev/null 2>&1 || { echo 'etcd is not healthy'; return 1; }` : sh`:`}
}`;

/** Succeeds if the component is down, or started before one of its certificates was written. */
const isOutdated = ({ name, paths }: Consumer): Script => sh`(
  pid=$(${printStaticPodPid(name)}) && age=$(ps -o etimes= -p "$pid") || exit 0
  newest=$(stat -c %Y ${paths} | sort -n | tail -n 1)
  [ $((age + newest)) -gt "$(date +%s)" ]
)`;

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

function restartIfOutdated(consumer: Consumer, { api }: RenewalInput): Script {
  const path = staticPodManifestPath(consumer.name);
  return sh`if ${isOutdated(consumer)}; then
  echo restarting ${consumer.name}
  manifest=$(awk -v key=${annotation} -v value="$(date -u +%FT%TZ)" ${annotateProgram.text} ${path} ${path}) || return 1
  printf '%s\n' "$manifest" | ( ${replaceStaticPod(consumer.name, staticPodHealthCheck(consumer.name, api))}
  ) && await_health || return 1
fi`;
}

const defineRestart = (input: RenewalInput): Script => sh`await_health() {
  n=0
  until problem=$(${defineStackedEtcdctl(input.api)}
    is_healthy 2>&1); do
    n=$((n + 1)); [ $n -lt ${scaledTimeout(90)} ] || { echo "the control plane did not recover: $problem" >&2; return 1; }
    sleep 2
  done
}
restart_outdated() {
${lines(...listConsumers(input).map((consumer) => restartIfOutdated(consumer, input)))}
}
restart_in_turn() {
  take_lease || return 75
  if (${defineStackedEtcdctl(input.api)}
    is_healthy); then restart_outdated; code=$?; else code=75; fi
  release_lease
  return $code
}`;

/** Defines `retry COMMAND`, which repeats the command while it returns 75, and exits if it fails. */
const defineRetry = sh`retry() {
  started=$(date +%s)
  until locked "$@"; do
    [ $? = 75 ] || exit 1
    waited=$(($(date +%s) - started))
    [ "$waited" -lt ${waitSeconds} ] || { echo 'gave up: the control plane is unhealthy or busy, or konverge is running; run npx konverge renew' >&2; exit 1; }
    sleep 15
  done
}`;

/** Sets `$etcd_code`. A failure must not keep the components from loading their other certificates. */
const renewEtcd = (renewal: EtcdRenewal): Script => sh`${defineRenewEtcd(renewal)}
(retry renew_etcd)
etcd_code=$?`;

/**
 * The program that the timer runs. It renews the files first, because that is safe in any state of the cluster. The
 * components then restart while this node holds a Lease and the whole control plane is healthy.
 */
export function renewalScript(input: RenewalInput): Script {
  const { etcdRenewal } = input;
  const steps = [
    sh`retry renew`,
    ...(etcdRenewal === undefined ? [] : [renewEtcd(etcdRenewal)]),
    ...listConsumers(input).map((consumer) => sh`! ${isOutdated(consumer)} || outdated=yes`),
    sh`[ -z "\${outdated-}" ] || retry restart_in_turn`,
    ...(etcdRenewal === undefined ? [] : [sh`exit $etcd_code`]),
  ];
  return sh`#!/bin/sh
# Managed by konverge. Local changes are overwritten.
[ -f ${staticPodManifestPath('kube-apiserver')} ] || { echo 'this host is not a control-plane node'; exit 0; }
${defineKubectl(input.api)}
${defineLocked}
${defineRenew(input)}
${defineLease(input.api.name)}
${defineHealthy(input)}
${defineRestart(input)}
${defineRetry}
${lines(...steps)}
`;
}

/** The program for an etcd host that is not a control-plane node. */
export const memberRenewalScript = (renewal: EtcdRenewal): Script => sh`#!/bin/sh
# Managed by konverge. Local changes are overwritten.
${defineLocked}
${defineRetry}
${defineRenewEtcd(renewal)}
retry renew_etcd
`;
