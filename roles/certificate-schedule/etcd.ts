// The part of the timer's program that renews the certificates of an external etcd. etcd and its clients load a new
// certificate with their next connection, so no member restarts.
//
// Only etcd hosts have the CA's key. A control-plane node that is not one of them stores its request in etcd, and a
// member replaces it there with the certificate.

import { defineExternalEtcdctl } from '../../kube/etcd/etcdctl.ts';
import type { SigningTerms } from '../../kube/etcd/external/certificate.ts';
import {
  checkKeyFits,
  createRequestScript,
  installCertificateScript,
  signScript,
} from '../../kube/etcd/external/certificate.ts';
import type { Identity } from '../../kube/etcd/external/identities.ts';
import { clientIdentity, clientSubject, memberIdentity } from '../../kube/etcd/external/identities.ts';
import { memberMarker } from '../../kube/etcd/external/paths.ts';
import { localEtcdctl } from '../../kube/etcd/external/peers.ts';
import type { ExternalEtcd } from '../../kube/kubeadm/settings.ts';
import { type HostView, lines, type Script, sh } from '../../lib/index.ts';

export interface EtcdRenewal {
  readonly host: Pick<HostView, 'name' | 'address'>;
  readonly isMember: boolean;
  /** Undefined unless the host is a control-plane node. */
  readonly client: ExternalEtcd | undefined;
  readonly certificateDays: number;
  readonly renewBelow: number;
}

/** Outside /registry, so Kubernetes does not see it. */
const requestKey = (node: string | Script): Script => sh`/konverge/certificate-requests/${node}`;

/** Succeeds if the certificate lasts long enough, and no renewal was interrupted between the key and the certificate. */
const isCurrent = ({ files }: Identity, { renewBelow }: EtcdRenewal): Script =>
  sh`openssl x509 -in ${files.certFile} -noout -checkend ${renewBelow * 86_400} >/dev/null && ${checkKeyFits(files)}`;

const signRequest = ({ sans, usage }: Pick<SigningTerms, 'sans' | 'usage'>, days: number): Script =>
  signScript(sh`"$request"`, { sans, usage, days });

/** For an etcd host, which can sign. */
const renewLocally = (identity: Identity, renewal: EtcdRenewal): Script => sh`(
  ${isCurrent(identity, renewal)} && exit 0
  echo renewing ${identity.files.certFile}
  request=$(${createRequestScript(identity.files, identity.name)}) || exit 1
  certificate=$(${signRequest(identity, renewal.certificateDays)}) || exit 1
  printf '%s\n' "$certificate" | ( ${installCertificateScript(identity.files)} )
)`;

/** Exits 75 until a member has answered. */
function renewThroughEtcd(client: ExternalEtcd, renewal: EtcdRenewal): Script {
  const identity = clientIdentity(client);
  const key = requestKey(renewal.host.name);
  return sh`(
  ${isCurrent(identity, renewal)} && exit 0
  ${defineExternalEtcdctl(client)}
  answer=$(e get ${key} --print-value-only) || exit 75
  case $answer in *'CERTIFICATE REQUEST'*) exit 75 ;; esac
  # Install the answer, unless it is for an earlier key or from an earlier CA.
  if printf '%s\n' "$answer" | openssl verify -CAfile ${client.caFile} >/dev/null 2>&1 &&
    printf '%s\n' "$answer" | ( ${installCertificateScript(identity.files)} ); then
    echo renewed ${client.certFile}
    e del ${key} >/dev/null
    exit 0
  fi
  echo requesting ${client.certFile} from an etcd host
  request=$(${createRequestScript(identity.files, identity.name)}) || exit 1
  printf '%s\n' "$request" | e put ${key} >/dev/null
  exit 75
)`;
}

const listIdentities = ({ host, isMember, client }: EtcdRenewal): readonly Identity[] => [
  ...(isMember ? [memberIdentity(host)] : []),
  ...(client === undefined ? [] : [clientIdentity(client)]),
];

/** Exits 0 if `renew_etcd` has nothing to do. */
export const hasCurrentCertificates = (renewal: EtcdRenewal): Script =>
  lines(...listIdentities(renewal).map((identity) => sh`${isCurrent(identity, renewal)} || exit 1`), sh`exit 0`);

/** Defines `renew_etcd`, which returns 75 if it must be called again. */
export function defineRenewEtcd(renewal: EtcdRenewal): Script {
  const { isMember, client } = renewal;
  const steps = isMember
    ? [
        sh`[ -e ${memberMarker} ] || { echo 'konverge does not manage etcd on this host, and leaves its certificates alone'; return 0; }`,
        ...listIdentities(renewal).map((identity) => sh`${renewLocally(identity, renewal)} || return 1`),
      ]
    : [client === undefined ? sh`:` : renewThroughEtcd(client, renewal)];
  return sh`renew_etcd() {
${lines(...steps)}
}`;
}

/** The program with which an etcd host answers the requests of these control-plane nodes. It writes no file. */
export const signerScript = (address: string, nodes: readonly string[], certificateDays: number): Script => sh`#!/bin/sh
# Managed by konverge. Local changes are overwritten.
[ -e ${memberMarker} ] || exit 0
${localEtcdctl(address)}
answer() (
  request=$(e get ${requestKey(sh`"$1"`)} --print-value-only) || exit 1
  subject=$(printf '%s\n' "$request" | openssl req -noout -subject -nameopt RFC2253 2>/dev/null)
  [ "$subject" = ${`subject=CN=${clientSubject.name}`} ] || exit 0
  certificate=$(${signRequest(clientSubject, certificateDays)}) || exit 1
  printf '%s\n' "$certificate" | e put ${requestKey(sh`"$1"`)} >/dev/null && echo "signed the request of $1"
)
code=0
set -- ${nodes}
for node; do answer "$node" || code=1; done
exit $code
`;
