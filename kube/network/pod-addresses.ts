// Calico records the address of each pod in etcd, so a restore rolls those records back while the pods keep running.
// Cilium, flannel and kube-router keep them on the node.

import { type Probe, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';

/** A pod whose address the network plugin has recorded. */
export interface RecordedPod {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  /** With its prefix length, as in `10.244.1.5/32`. */
  readonly address: string;
  readonly hasController: boolean;
}

const columns = [
  '{.metadata.uid}',
  '{.metadata.namespace}',
  '{.metadata.name}',
  '{.metadata.annotations.cni\\.projectcalico\\.org/podIP}',
  '{.metadata.ownerReferences[?(@.controller==true)].kind}',
];

const listPods = sh`k get pods --all-namespaces -o ${`jsonpath={range .items[*]}${columns.join('|')}{"\\n"}{end}`}`;

export const recordedPodsProbe = (api: ApiServer): Probe<readonly RecordedPod[]> =>
  apiProbe('recorded-pods', api, listPods, (text) =>
    text.split('\n').flatMap((row) => {
      const [uid = '', namespace = '', name = '', address = '', controller = ''] = row.split('|');
      // Deleting the mirror of a static pod does not restart it.
      return address === '' ? [] : [{ uid, namespace, name, address, hasController: !/^(Node)?$/.test(controller) }];
    }),
  );

/** The addresses that the network plugin has given to one sandbox of a pod. */
export interface Sandbox {
  readonly uid: string;
  readonly addresses: readonly string[];
}

/**
 * libcni keeps the result of each ADD in a JSON file until the DEL. Unlike a pod's status, it does not wait for the kubelet.
 * The file also has the pod's annotations, which may be secret, so only the UID and the result are printed.
 */
const printResults = sh`awk 1 /var/lib/cni/results/*-eth0 2>/dev/null |
  sed -n ${String.raw`s/.*\["K8S_POD_UID","\([^"]*\)"\].*,"result":/\1 /p`}`;

export const sandboxesProbe: Probe<readonly Sandbox[]> = {
  script: named('sandboxes', printResults),
  parse: (out) =>
    [...out.toString('utf8').matchAll(/^(\S+) (.*)$/gm)].map(([, uid = '', result = '']) => ({
      uid,
      addresses: [...result.matchAll(/"address":"([^"]+)"/g)].map(([, address = '']) => address),
    })),
};

const withoutPrefix = (address: string): string => address.replace(/\/\d+$/, '');

/** Lists the pods that run with another address than the recorded one. */
export function findMisrecordedPods(
  pods: readonly RecordedPod[],
  sandboxes: readonly Sandbox[],
): readonly RecordedPod[] {
  const recorded = new Map(pods.map((pod) => [pod.uid, pod]));
  const misrecorded = sandboxes.flatMap(({ uid, addresses }) => {
    const pod = recorded.get(uid);
    return pod === undefined || addresses.map(withoutPrefix).includes(withoutPrefix(pod.address)) ? [] : [pod];
  });
  return [...new Set(misrecorded)];
}
