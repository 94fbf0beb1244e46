import { getOwn } from '../core/objects.ts';
import type { Environment } from '../secrets/index.ts';
import type { LocatedProblem } from './problems.ts';
import type { LeafTree, Origin, VarPath } from './tree.ts';

/** What `!env NAME` stands for. One that is not set or empty is told. */
export function envValue(
  name: string,
  env: Environment,
  { origin, path, problems }: { readonly origin: Origin; readonly path: VarPath; readonly problems: LocatedProblem[] },
): LeafTree {
  const value = getOwn(env, name);
  if (value !== undefined && value !== '') return { kind: 'leaf', origin, value, env: name };
  const message = `the environment variable ${name} is ${value === undefined ? 'not set' : 'empty'}`;
  problems.push({ origin, path, message, fix: `export ${name}=… before the run, or remove the line` });
  // The problem is told already: a stand-in keeps the schema from telling it again as something else.
  return { kind: 'leaf', origin, value: undefined, env: name };
}
