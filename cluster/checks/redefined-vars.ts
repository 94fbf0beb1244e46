// `clusterVars.extend` silently replaces a var of the same name, whose value the roles would then misread.

import { getProject, keysAt, schemasAt } from '../../lib/internal.ts';
import type { ClusterCheck } from '../core/feature.ts';
import { at, error } from '../core/problems.ts';
import { clusterVars } from '../vars.ts';

/** Whether the project's schema of a var is konverge's, or was made from it with `extend`, `prefault` and the like. */
function isDerived(projectSchema: unknown, name: string): boolean {
  const keys = keysAt(clusterVars, [name]) ?? ['any key'];
  return [[name], ...keys.map((key) => [name, key])].some((path) =>
    schemasAt(projectSchema, path).some((part) => schemasAt(clusterVars, path).includes(part)),
  );
}

/** Refuses a var of the project that has the name of a built-in one. */
export const checkRedefinedVars: ClusterCheck = ([first]) => {
  const projectSchema = first && getProject(first.vars).varsSchema;
  return Object.keys(clusterVars.shape)
    .filter((name) => schemasAt(projectSchema, [name]).length > 0 && !isDerived(projectSchema, name))
    .flatMap((name) =>
      at(
        [name],
        error('is a var of konverge, but has a schema of your own', 'rename your var in the schema and in the vars'),
      ),
    );
};
