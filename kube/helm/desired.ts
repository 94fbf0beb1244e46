import { hash } from 'node:crypto';
import { type KonvergeError, refused } from '../../lib/core/errors.ts';
import { type Chart } from './chart.ts';
import { toYamlLine } from './objects.ts';
import type { Release } from './operation.ts';
import type { LoadedRevision } from './probe.ts';
import type { Revision } from './storage.ts';
import { changedValues, type ParsedValues } from './values.ts';

export interface DesiredRelease {
  readonly chart: Chart;
  readonly values: ParsedValues;
  readonly wait: boolean;
  readonly createNamespace: boolean;
  readonly skipCrds: boolean;
}

const chartLabel = 'konverge/chart';
const sourceLabel = 'konverge/source';
const crdsLabel = 'konverge/crds';

/** The value of a label has at most 63 characters. */
const toLabel = (digest: string): string => digest.slice(0, 48);

/** Shown by `helm history`. An upgrade by hand inherits the labels of a revision, but not this. */
export const description = 'Applied by konverge';

/** Returns the labels of a new revision. `archive` is the sha256 of the chart on the host. */
export const releaseLabels = ({ chart, skipCrds }: DesiredRelease, archive: string): readonly string[] => [
  `${chartLabel}=${toLabel(chart.digest ?? archive)}`,
  `${sourceLabel}=${toLabel(chart.sourceDigest)}`,
  `${crdsLabel}=${skipCrds ? 'skip' : 'apply'}`,
];

export const isManaged = ({ labels }: Revision): boolean => labels[chartLabel] !== undefined;

export const skipsCrds = ({ labels }: Revision): boolean => labels[crdsLabel] !== 'apply';

export const hasChart = ({ labels }: Revision, { digest, sourceDigest }: Chart): boolean =>
  digest === undefined ? labels[sourceLabel] === toLabel(sourceDigest) : labels[chartLabel] === toLabel(digest);

export const valuesDigest = ({ data }: ParsedValues): string => hash('sha256', toYamlLine(data));

/** Helm stores the values after it has processed them, which the digest in the record makes up for. */
export const valueChanges = ({ record, release }: LoadedRevision, values: ParsedValues): readonly string[] =>
  record?.values === valuesDigest(values) ? [] : changedValues(release.values, values.data);

export const isUpgradedByHand = ({ status, release }: LoadedRevision): boolean =>
  status === 'deployed' && release.description !== description && !release.description.startsWith('Rollback to');

/** Whether konverge made the revision from this chart and these values. */
export const matches = (revision: LoadedRevision, desired: DesiredRelease): boolean =>
  hasChart(revision, desired.chart) &&
  skipsCrds(revision) === desired.skipCrds &&
  !isUpgradedByHand(revision) &&
  valueChanges(revision, desired.values).length === 0;

export function refuseForeign(
  { name, namespace, adopt }: Release,
  history: readonly Revision[],
): KonvergeError | undefined {
  const last = history.at(-1);
  if (adopt || last === undefined || last.status === 'uninstalled' || history.some(isManaged)) return undefined;
  return refused(`the release ${name} in the namespace ${namespace} was not installed by konverge`, {
    fix: `to take it over, set adopt: true; to see its values first, run helm get values -n ${namespace} ${name}`,
  });
}
