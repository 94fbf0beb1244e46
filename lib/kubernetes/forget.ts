import { command, type Resource, sh } from '../index.ts';
import { defineKubectl } from './kubectl.ts';
import type { MembershipQuery } from './membership.ts';

type Via = MembershipQuery['via'];

/**
 * The API has forgotten the host: its Node and every pod that ran there. Left alone they would be collected only after the
 * host is back, which would take them for its own; and kubeadm takes etcd's endpoints from the pods of static manifests.
 * The caller knows that none of them runs any more.
 */
export function deleteNode(name: string, via: Via): Resource<unknown> {
  const pods = sh`--all-namespaces --field-selector spec.nodeName=${name}`;
  return command(`Node ${name} and its pods deleted`, {
    unless: sh`${defineKubectl(via)}
node=$(k get node ${name} --ignore-not-found -o name) && [ -z "$node" ] || exit 1
pods=$(k get pods ${pods} -o name) && [ -z "$pods" ]`,
    run: sh`${defineKubectl(via)}
k delete node ${name} --ignore-not-found || exit 1
k delete pods ${pods} --force --grace-period=0`,
  });
}
