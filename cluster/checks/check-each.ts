import type { Problem } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import type { ClusterHost } from '../topology.ts';

/** Runs `check` once for each distinct set of vars, and reports the result for every host that has them. */
export function checkEach(
  hosts: readonly ClusterHost[],
  check: (vars: ClusterVars) => readonly Problem[],
): readonly Problem[] {
  const results = new Map<ClusterVars, readonly Problem[]>();
  return hosts.flatMap(({ name: host, vars }) => {
    const problems = results.get(vars) ?? check(vars);
    results.set(vars, problems);
    return problems.map((problem) => ({ ...problem, host }));
  });
}
