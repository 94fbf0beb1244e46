import type { ZodType, z } from 'zod';
import { asFault } from '../compat/faults.ts';
import { toRoleContext } from '../compat/role-context.ts';
import { badInput, type Diagnostic, type ErrorLocation, type KonvergeError } from '../core/errors.ts';
import type { LocatedProblem } from '../inventory/problems.ts';
import { schemaProblems } from '../inventory/schema-problems.ts';
import { toVarTree } from '../inventory/tree.ts';
import type { HostView } from '../inventory/types.ts';
import type { Context, PreparedStep, Role, RoleDefinition, Step } from './role.ts';

/**
 * Defines a role: a typed function that changes hosts only through `ensure`. `role(vars)` and `role.for(host => vars)`
 * create a step of a play. The vars are parsed for every host before the first connection.
 */
export function defineRole<S extends ZodType>(definition: RoleDefinition<S>): Role<S> {
  const bind = <V>(select: (host: HostView<V>) => z.input<S>): Step<V> =>
    createStep({ definition, select, tags: [definition.name], conditions: [] });
  const role = (vars: z.input<S>): Step => bind(() => vars);
  return Object.assign(role, {
    for: bind,
    role: definition.name,
    schema: definition.vars,
    dir: definition.dir,
  });
}

interface Binding<S extends ZodType, V> {
  readonly definition: RoleDefinition<S>;
  readonly select: (host: HostView<V>) => z.input<S>;
  readonly tags: readonly string[];
  readonly conditions: readonly ((host: HostView<V>) => boolean)[];
}

function createStep<S extends ZodType, V>(binding: Binding<S, V>): Step<V> {
  const { definition, select, tags, conditions } = binding;
  return {
    role: definition.name,
    dir: definition.dir,
    tags,
    tagged: (...extraTags) => createStep({ ...binding, tags: [...tags, ...extraTags] }),
    when: <W extends V>(condition: (host: HostView<W>) => boolean) =>
      createStep<S, W>({ ...binding, conditions: [...conditions, condition] }),
    isFor: (host) => conditions.every((condition) => condition(host)),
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
    const problems = schemaProblems(parsed.error.issues, toVarTree(input, { file: name }), definition.vars, host.name);
    const toDiagnostic = ({ path, message, fix }: LocatedProblem): Diagnostic => ({
      message: `vars of role ${name}: ${[path.join('.'), message].filter(Boolean).join(': ')}`,
      fix,
    });
    throw invalidVars(problems.map(toDiagnostic), { host: host.name, role: name });
  }
  const vars = parsed.data;
  const diagnostics = (definition.refuse?.(vars, host, inventory) ?? []).map((refusal) => asFault(name, refusal));
  if (diagnostics.length > 0) throw invalidVars(diagnostics, { host: host.name, role: name });
  return { vars, run: (context: Context) => definition.run(toRoleContext(context), vars) };
}

/** Combines all problems and their fixes into one error. */
const invalidVars = (diagnostics: readonly Diagnostic[], place: ErrorLocation): KonvergeError =>
  badInput(diagnostics.map(({ message }) => message).join('\n'), {
    place,
    fix: [...new Set(diagnostics.map(({ fix }) => fix))].join('\n'),
  });
