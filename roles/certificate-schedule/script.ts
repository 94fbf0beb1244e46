import { defineKubectl } from '../../kube/api/kubectl.ts';
import { appendChain } from '../../kube/certificates/authorities.ts';
import { type Consumer, listCertificates, listConsumers } from '../../kube/certificates/catalog.ts';
import { copyAdminConf, hasAdminConf } from '../../kube/certificates/user-kubeconfig.ts';
import { printStaticPodPid, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { rotationMarker } from '../../kube/paths.ts';
import { lines, type Script, sh } from '../../lib/index.ts';
import { defineRenewEtcd, type EtcdRenewal, hasCurrentCertificates } from './etcd.ts';
import { defineRestart, type RestartInput } from './restart.ts';

interface RenewalInput extends RestartInput {
  /** Certificates with fewer days left are due. */
  readonly days: number;
  /** Set for the default timer, which does nothing unless a certificate is due. It is their lifetime in days. */
  readonly lateLifetime: number | undefined;
  readonly users: readonly string[];
  /** Set if konverge manages an external etcd. */
  readonly etcdRenewal?: EtcdRenewal | undefined;
}

/** The file that a run of konverge locks on each host. */
const hostLock = '/run/konverge.lock';
/** Exists from a renewal until the restart that follows it. A boot restarts the components too. */
const renewedMarker = '/run/konverge-certificates.renewed';
const waitSeconds = 1800;
const secondsPerDay = 86_400;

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
expires_soon() {
  part "$1" certificate crt | openssl x509 -noout -checkend ${input.days * secondsPerDay} 2>/dev/null | grep -q 'will expire'
}
has_its_key() {
  key=$(part "$1" key key | openssl pkey -pubout) && [ "$key" = "$(part "$1" certificate crt | openssl x509 -noout -pubkey)" ]
}
renew_if_due() {
  [ -f "$2" ] || return 0
  ! expires_soon "$2" && has_its_key "$2" && return 0
  : >${renewedMarker}
  kubeadm certs renew "$1" </dev/null
}
renew() {
${lines(
  ...listCertificates(input).map(({ name, path }) => sh`renew_if_due ${name} ${path} || return 1`),
  sh`${appendChain} || return 1`,
  ...input.users.map((user) => sh`( ${hasAdminConf(user)} ) || ( ${copyAdminConf(user)} ) || return 1`),
)}
}`;

/** With nothing to do, the default timer does not take the lock, so it neither delays a run of konverge nor fails during one. */
function renewFiles(input: RenewalInput): Script {
  if (input.lateLifetime === undefined) return sh`retry renew`;
  return sh`due=
for path in ${listCertificates(input).map(({ path }) => path)}; do
  if [ -f "$path" ] && expires_soon "$path"; then due=yes; fi
done
if [ -n "$due" ] || [ -e ${renewedMarker} ]; then retry renew; fi`;
}

/**
 * Succeeds if the component started before one of its certificates was written. With a schedule, or after a renewal by
 * this program, it also succeeds if the component is down. Otherwise a newer file counts only once the component has run
 * so long that the certificate which it has loaded must be due.
 */
function isOutdated({ name, paths }: Consumer, { days, lateLifetime }: RenewalInput): Script {
  const isRenewed = lateLifetime === undefined ? sh`true` : sh`[ -e ${renewedMarker} ]`;
  return sh`(
  pid=$(${printStaticPodPid(name)}) && age=$(ps -o etimes= -p "$pid") || { ${isRenewed}; exit; }
  ${lateLifetime === undefined ? sh`` : sh`${isRenewed} || [ $((age)) -gt ${(lateLifetime - days) * secondsPerDay} ] || exit 1`}
  newest=$(stat -c %Y ${paths} | sort -n | tail -n 1)
  [ $((age + newest)) -gt "$(date +%s)" ]
)`;
}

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

const renewEtcd = (renewal: EtcdRenewal): Script => sh`${defineRenewEtcd(renewal)}
( ${hasCurrentCertificates(renewal)} ) 2>/dev/null || (retry renew_etcd)`;

/**
 * The program that the timer runs. It renews the files first, because that is safe in any state of the cluster. The
 * components then restart while this node holds a Lease and the whole control plane is healthy.
 */
export function renewalScript(input: RenewalInput): Script {
  const { etcdRenewal } = input;
  const steps = [
    renewFiles(input),
    // A failure must not keep the components from loading their other certificates.
    ...(etcdRenewal === undefined ? [] : [renewEtcd(etcdRenewal), sh`etcd_code=$?`]),
    ...listConsumers(input).map((consumer) => sh`! ${isOutdated(consumer, input)} || outdated=yes`),
    sh`[ -z "\${outdated-}" ] || retry restart_in_turn`,
    sh`rm -f ${renewedMarker}`,
    ...(etcdRenewal === undefined ? [] : [sh`exit $etcd_code`]),
  ];
  return sh`#!/bin/sh
# Managed by konverge. Local changes are overwritten.
[ -f ${staticPodManifestPath('kube-apiserver')} ] || { echo 'this host is not a control-plane node'; exit 0; }
${defineKubectl(input.api)}
${defineLocked}
${defineRenew(input)}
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
${renewEtcd(renewal)}
`;
