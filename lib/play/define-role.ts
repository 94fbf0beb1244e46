import type { ZodType, z } from 'zod';
import { asFault } from '../compat/faults.ts';
import { badInput, type Diagnostic, type ErrorLocation, type KonvergeError } from '../core/errors.ts';
import type { LocatedProblem } from '../inventory/problems.ts';
import { schemaProblems } from '../inventory/schema-problems.ts';
import { toVarTree } from '../inventory/tree.ts';
import type { HostView } from '../inventory/types.ts';
import type { Context, PreparedStep, Role, RoleDefinition, Step } from './role.ts';

/**
 * A role: a typed function whose only way to touch a host is `ensure`. `role(vars)` and `role.for(host => vars)` make a
 * step of a play; its vars are parsed for every host before the first connection.
 */
export function defineRole<S extends ZodType>(definition: RoleDefinition<S>): Role<S> {
  const bind = <V>(select: (host: HostView<V>) => z.input<S>): Step<V> =>
    step({ definition, select, tags: [definition.name], conditions: [] });
  const role = (vars: z.input<S>): Step => bind(() => vars);
  return Object.assign(role, {
    for: bind,
    role: definition.name,
    schema: definition.vars,
    dir: definition.dir,
  });
}

interface Bound<S extends ZodType, V> {
  readonly definition: RoleDefinition<S>;
  readonly select: (host: HostView<V>) => z.input<S>;
  readonly tags: readonly string[];
  readonly conditions: readonly ((host: HostView<V>) => boolean)[];
}

function step<S extends ZodType, V>(bound: Bound<S, V>): Step<V> {
  const { definition, select, tags, conditions } = bound;
  return {
    role: definition.name,
    dir: definition.dir,
    tags,
    tagged: (...more) => step({ ...bound, tags: [...tags, ...more] }),
    when: <W extends V>(holds: (host: HostView<W>) => boolean) =>
      step<S, W>({ ...bound, conditions: [...conditions, holds] }),
    isFor: (host) => conditions.every((holds) => holds(host)),
    prepare: (host, inventory) => prepare(definition, select(host), host, inventory),
  };
}

function prepare<S extends ZodType>(
  definition: RoleDefinition<S>,
  input: z.input<S>,
  host: HostView,
  inventory: readonly HostView[],
): PreparedStep {
  const parsed = definition.vars.safeParse(input);
  const { name } = definition;
  if (!parsed.success) {
    const found = schemaProblems(parsed.error.issues, toVarTree(input, { file: name }), definition.vars, host.name);
    const named = ({ path, message, fix }: LocatedProblem): Diagnostic => ({
      message: `vars of role ${name}: ${[path.join('.'), message].filter(Boolean).join(': ')}`,
      fix,
    });
    throw refusal(found.map(named), { host: host.name, role: name });
  }
  const vars = parsed.data;
  const faults = (definition.refuse?.(vars, host, inventory) ?? []).map((fault) => asFault(name, fault));
  if (faults.length > 0) throw refusal(faults, { host: host.name, role: name });
  return { vars, run: (context: Context) => definition.run(context, vars) };
}

/** All that is wrong at once, and below it how to mend each. */
const refusal = (faults: readonly Diagnostic[], place: ErrorLocation): KonvergeError =>
  badInput(faults.map(({ message }) => message).join('\n'), {
    place,
    fix: [...new Set(faults.map(({ fix }) => fix))].join('\n'),
  });
