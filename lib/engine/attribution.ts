// A role that checks the whole cluster from one host fails the hosts that have the faults.

import { type HostFinding, type KonvergeError, refusedForFindings } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';

interface Attribution {
  /** The error of the host that ran the role, if any finding remains for it. */
  readonly own: KonvergeError | undefined;
  readonly others: ReadonlyMap<string, KonvergeError>;
}

/** Splits an error by the hosts of its findings. A finding for which `canFail` is false stays with the role's host. */
export function attributeError(error: KonvergeError, canFail: (host: string) => boolean): Attribution {
  const { findings, place = {} } = error.details;
  if (findings === undefined) return { own: error, others: new Map() };
  const moves = ({ host }: HostFinding): boolean => host !== undefined && canFail(host);
  const remaining = findings.filter((finding) => !moves(finding));
  const others = [...groupBy(findings.filter(moves), ({ host = '' }) => host)].map(
    ([host, group]) => [host, refusedForFindings(group).at({ ...place, host })] as const,
  );
  return { own: remaining.length === 0 ? undefined : refusedForFindings(remaining).at(place), others: new Map(others) };
}
