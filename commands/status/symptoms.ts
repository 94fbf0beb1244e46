// Attributes each finding to the first cause that explains it.

import type { Finding } from '../../cluster/core/status.ts';

export type Symptom = Finding & {
  /** The hosts whose faults may explain it. Default: its own. */
  readonly about?: readonly string[] | undefined;
};

export type Explains = (symptom: Symptom) => boolean;

export interface Cause {
  /** An error with an `id`. */
  readonly finding: Finding;
  readonly explains: Explains;
}

/** Matches the errors of these areas. A load balancer's warnings count too, because they only reflect its backends. */
export const inAreas =
  (...areas: readonly Finding['area'][]): Explains =>
  ({ severity, area }) =>
    areas.includes(area) && (severity === 'error' || area === 'vip');

/** Matches what fails when a program of Kubernetes is down. */
export const isOutage: Explains = inAreas('node', 'api', 'etcd', 'pod', 'vip');

/** Matches an outage on any host, unless a cause was found on that host itself. */
export const isClusterSymptom: Explains = (symptom) =>
  isOutage(symptom) && (symptom.id === undefined || symptom.id === `node/${symptom.host}`);

export const onHost =
  (name: string, explains: Explains): Explains =>
  (symptom) =>
    (symptom.about?.includes(name) ?? symptom.host === name) && explains(symptom);

/** Returns the causes, the findings without a cause, and then the symptoms. A cause can be a symptom of an earlier one. */
export function attributeSymptoms(causes: readonly Cause[], others: readonly Symptom[]): readonly Finding[] {
  const roots: Cause[] = [];
  const symptoms: Symptom[] = [];
  const findRoot = (symptom: Symptom): Cause | undefined => roots.find(({ explains }) => explains(symptom));
  for (const cause of causes) {
    if (findRoot(cause.finding) === undefined) roots.push(cause);
    else symptoms.push(cause.finding);
  }
  const stated = new Set(causes.map(({ finding }) => finding.message));
  const attributed = [...symptoms, ...others.filter(({ message }) => !stated.has(message))].map((symptom): Finding => {
    const { about: _about, ...finding } = symptom;
    const causedBy = findRoot(symptom)?.finding.id;
    return causedBy === undefined ? finding : { ...finding, causedBy };
  });
  return [
    ...roots.map(({ finding }) => finding),
    ...attributed.filter(({ causedBy }) => causedBy === undefined),
    ...attributed.filter(({ causedBy }) => causedBy !== undefined),
  ];
}
