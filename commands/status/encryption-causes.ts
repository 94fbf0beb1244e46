// An API server that cannot decrypt the Secrets fails its checks. The keys are the cause.

import type { Finding } from '../../cluster/core/status.ts';
import { encryptionFindings } from '../../cluster/features/security/status.ts';
import { type ClusterSnapshot, getHostStatus, getResult } from './snapshot.ts';
import { type Cause, type Explains, isClusterSymptom, onHost } from './symptoms.ts';

/** What an API server says if it cannot list the Secrets, or cannot read its keys. */
const keyError = /informer-sync|encryption|decrypt/i;

export function encryptionCauses(snapshot: ClusterSnapshot): readonly Cause[] {
  const [state, [first]] = [getResult(snapshot.encryption), snapshot.hosts];
  if (state === undefined || first === undefined) return [];

  const failing = snapshot.hosts
    .map(({ name }) => name)
    .filter((name) =>
      getHostStatus(snapshot, name)?.faults.some(
        ({ program, reason = '' }) => program === 'kube-apiserver' && keyError.test(reason),
      ),
    );
  const toCause = (finding: Finding): readonly Cause[] => {
    const affected = failing.filter((name) => finding.host === undefined || finding.host === name);
    if (affected.length === 0) return [];
    const explains: Explains = (symptom) =>
      affected.some((name) => symptom.id === `kube-apiserver/${name}` || onHost(name, isClusterSymptom)(symptom)) ||
      (snapshot.cluster === undefined && isClusterSymptom(symptom));
    const id = finding.host === undefined ? 'encryption' : `encryption/${finding.host}`;
    return [{ finding: { ...finding, id }, explains }];
  };

  const errors = encryptionFindings(state, first.vars).filter(({ severity }) => severity === 'error');
  // An id names one cause.
  return [...Map.groupBy(errors, ({ host }) => host).values()].flatMap((list) => list.slice(0, 1).flatMap(toCause));
}
