// The id that tells the backups of clusters with the same name apart. It is the start of the UID of the namespace
// kube-system, which `rotate-ca` and `restore` keep. Each backup records it on its node, for the time when the API is down.

import { type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';

export const clusterIdFile = '/var/lib/konverge/cluster-id';

const printUid = sh`k get namespace kube-system -o 'jsonpath={.metadata.uid}'`;

/** Needs `defineKubectl`. */
export const recordClusterId: Script = sh`uid=$(${printUid}) && echo "$uid" >${clusterIdFile}`;

/** Prints nothing on a node that has never taken a backup. */
export const printRecordedClusterId: Script = sh`{ cat ${clusterIdFile} 2>/dev/null || :; }`;

export const parseClusterId = (uid: string): string | undefined => /^[\da-f]{8}/.exec(uid)?.[0];

export const clusterIdProbe = (api: ApiServer): Probe<string | undefined> =>
  apiProbe('cluster-id', api, sh`${printUid} || ${printRecordedClusterId}`, parseClusterId);

export const recordedClusterIdProbe: Probe<string | undefined> = {
  script: named('recorded-cluster-id', printRecordedClusterId),
  parse: (out) => parseClusterId(out.toString('utf8')),
};
