// A project may have added a var to `clusterVars` before konverge had one of that name. That var stays the project's.

import type { ZodType } from 'zod';
import { memoize } from '../core/memoize.ts';
import { getProject } from '../core/project.ts';
import { keysAt, schemasAt } from './schema-paths.ts';

const newerVars = new Map<string, ZodType>();

/** Declares a top-level var with a common name that an earlier release did not have. Read it through `builtInVars`. */
export function newerVar<S extends ZodType>(name: string, schema: S): S {
  newerVars.set(name, schema);
  return schema;
}

/** Whether the project's schema of a var is konverge's, or was made from it with `extend`, `prefault` and the like. */
function isDerived(project: ZodType, name: string, builtIn: ZodType): boolean {
  const paths = [[], ...(keysAt(builtIn, []) ?? ['any key']).map((key) => [key])];
  return paths.some((path) =>
    schemasAt(project, [name, ...path]).some((part) => schemasAt(builtIn, path).includes(part)),
  );
}

/** Returns the default of each newer var that the project declares with an unrelated schema. */
export const findRedefinedVars = memoize((project: ZodType): ReadonlyMap<string, unknown> => {
  const redefined = [...newerVars].filter(
    ([name, builtIn]) => schemasAt(project, [name]).length > 0 && !isDerived(project, name, builtIn),
  );
  return new Map(redefined.map(([name, builtIn]) => [name, builtIn.parse(undefined)]));
});

export const listRedefinedVars = (vars: object): readonly string[] => [...getProject(vars).redefinedVars.keys()];

/** Returns the vars as konverge reads them: a var that the project has redefined has konverge's default. */
export function builtInVars<V extends object>(vars: V): V {
  const redefined = getProject(vars).redefinedVars;
  return redefined.size === 0 ? vars : { ...vars, ...Object.fromEntries(redefined) };
}
