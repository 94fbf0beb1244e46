import { type ZodType, z } from 'zod';
import { badInput, type Diagnostic, type ErrorLocation, type KonvergeError, refused } from '../core/errors.ts';
import { isCalledByBuiltIn, isInApplications } from '../core/stack.ts';
import type { LocatedProblem } from '../inventory/problems.ts';
import { schemaProblems } from '../inventory/schema-problems.ts';
import { toVarTree } from '../inventory/tree.ts';
import type { HostView } from '../inventory/types.ts';
import { withRoleFiles } from '../local/role-files.ts';
import type { OsFamily } from '../resources/facts/facts.ts';
import { findFamily } from '../resources/facts/unavailable.ts';
import { matchesTags } from '../select/tags.ts';
import { asBuiltIn } from './built-in.ts';
import { reportDroppedVars } from './dropped-vars.ts';
import { pauseRecording, withoutRecording } from './recording.ts';
import type {
  Context,
  FamilyContext,
  PreparedStep,
  RegisteredVars,
  Role,
  RoleDefinition,
  RoleWithoutVars,
  Step,
  StepOptions,
  TaskSelector,
} from './role.ts';

const noVars = z.strictObject({}).optional();

type DefinitionWithoutVars<F extends OsFamily, Tag extends string> = Omit<RoleDefinition<ZodType, F, Tag>, 'vars'> & {
  readonly vars?: undefined;
};

/**
 * Defines a role without vars: a function that changes hosts only through `ensure`. `role()` creates a step of a play.
 * @example
 * ```ts
 * export const nginx = defineRole({
 *   name: 'nginx',
 *   async run({ ensure }) {
 *     await ensure(pkg('nginx'), service('nginx', { enabled: true, running: true }));
 *   },
 * });
 * ```
 */
export function defineRole<F extends OsFamily = OsFamily, Tag extends string = never>(
  definition: DefinitionWithoutVars<F, Tag>,
): RoleWithoutVars;
/**
 * Defines a role with vars: a typed function that changes hosts only through `ensure`. `role(vars)` and
 * `role.for(host => vars)` create a step of a play. The vars are parsed for every host before the first connection.
 * If no var is required, `role()` needs no argument.
 * @example
 * ```ts
 * export const motd = defineRole({
 *   name: 'motd',
 *   vars: z.strictObject({ owner: z.string() }),
 *   async run({ ensure, host }, { owner }) {
 *     await ensure(file('/etc/motd', { content: `${host.name} belongs to ${owner}\n` }));
 *   },
 * });
 * ```
 */
export function defineRole<S extends ZodType, F extends OsFamily = OsFamily, Tag extends string = never>(
  definition: RoleDefinition<S, F, Tag>,
): (Record<string, never> extends z.input<S> ? () => Step : unknown) & Role<S>;
export function defineRole<S extends ZodType, F extends OsFamily>(
  definition: RoleDefinition<S, F, string> | DefinitionWithoutVars<F, string>,
): Role<S> | RoleWithoutVars {
  const hasVars = (given: typeof definition): given is RoleDefinition<S, F, string> => given.vars !== undefined;
  const isBuiltIn = isCalledByBuiltIn();
  if (hasVars(definition)) return createRole(definition, isBuiltIn);
  const role = createRole<typeof noVars, F>({ ...definition, vars: noVars }, isBuiltIn);
  return Object.assign(() => role(undefined), { role: role.role });
}

/**
 * A built-in role ensures many resources only while the host needs them, and keeps a record of its own. That of an
 * application is recorded like a user's role.
 */
function markOrigin<V>(
  isBuiltIn: boolean,
  dir: string | undefined,
  prepareStep: Step<V>['prepare'],
): Step<V>['prepare'] {
  if (!isBuiltIn) return prepareStep;
  return asBuiltIn(isInApplications(dir) ? prepareStep : withoutRecording(prepareStep));
}

function createRole<S extends ZodType, F extends OsFamily>(
  definition: RoleDefinition<S, F, string>,
  isBuiltIn: boolean,
): Role<S> {
  const { name, dir, taskTags } = definition;
  const bind = <V>(select: (host: HostView<V>) => unknown, options?: StepOptions<V>): Step<V> =>
    createStep(
      {
        role: name,
        dir,
        ...(taskTags && { taskTags }),
        prepare: markOrigin<V>(isBuiltIn, dir, (host, all, isSelected) =>
          prepare(definition, select(host), host, all, isSelected),
        ),
      },
      options,
    );
  const role = (...args: readonly unknown[]): Step => {
    // Without an argument, the defaults apply, and each required var is reported by its name.
    const vars = args.length === 0 && !definition.vars.safeParse(undefined).success ? {} : args[0];
    return bind<unknown>(() => vars);
  };
  return Object.assign(role, { for: bind, role: name, schema: definition.vars, dir });
}

export interface TasksOptions<V, F extends OsFamily>
  extends StepOptions<V>,
    Pick<RoleDefinition<ZodType, F>, 'dir' | 'families'> {}

/**
 * Creates a step from a function, for tasks that need no role of their own. The second argument of `run` is the host's
 * vars. Like the body of a role, `run` is called several times, and must have no side effects outside `ensure`.
 */
export function tasks<V = RegisteredVars, F extends OsFamily = OsFamily>(
  name: string,
  run: (context: FamilyContext<F>, vars: V) => Promise<unknown>,
  options: TasksOptions<V, F> = {},
): Step<V> {
  const prepareTasks = ({ vars }: HostView<V>): PreparedStep => ({
    vars,
    async run(context) {
      await withRoleFiles(options.dir, () => run(requireFamily(context, name, options.families), vars));
    },
  });
  return createStep(
    { role: name, dir: options.dir, prepare: markOrigin<V>(isCalledByBuiltIn(), options.dir, prepareTasks) },
    options,
  );
}

export function createStep<V>(
  base: Pick<Step<V>, 'role' | 'dir' | 'taskTags' | 'acceptsAnyTag' | 'prepare'>,
  options: StepOptions<V> = {},
): Step<V> {
  const { tags = [], when: isFor = () => true } = options;
  return {
    ...base,
    tags: [base.role, ...tags],
    isFor,
    tagged: (...extraTags) => createStep(base, { tags: [...tags, ...extraTags], when: isFor }),
    when: <W extends V>(condition: (host: HostView<W>) => boolean) =>
      createStep<W>(base, { tags, when: (host) => isFor(host) && condition(host) }),
  };
}

/** @throws Refused if the host is of another OS family */
function requireFamily<F extends OsFamily>(context: Context, role: string, families?: readonly F[]): FamilyContext<F> {
  const isSupported = (candidate: Context): candidate is FamilyContext<F> =>
    families?.some((family) => family === findFamily(candidate.facts)) ?? true;
  if (isSupported(context)) return context;
  const { id } = context.facts.os;
  const family = findFamily(context.facts) ?? 'other';
  throw refused(
    `role ${role} supports only the OS family ${families?.join(' or ')}, but this host runs ${id} (${family})`,
    {
      fix: 'leave the host out of the play, or add its family to the role',
    },
  );
}

function prepare<S extends ZodType, F extends OsFamily>(
  definition: RoleDefinition<S, F, string>,
  input: unknown,
  host: HostView,
  inventory: readonly HostView[],
  selectTask: TaskSelector = (...tags) => matchesTags(tags, [], []),
): PreparedStep {
  const parsed = definition.vars.safeParse(input);
  const { name } = definition;
  if (!parsed.success) {
    const problems = schemaProblems(parsed.error.issues, toVarTree(input, { file: name }), definition.vars, host.name);
    const toDiagnostic = ({ path, message, fix }: LocatedProblem): Diagnostic => ({
      message: `vars of role ${name}: ${[path.join('.'), message].filter(Boolean).join(': ')}`,
      fix,
    });
    // `schemaProblems` leaves out undefined values, which a vars file reports when it is parsed.
    const undefinedVars = parsed.error.issues.map(({ path }) => ({
      message: `vars of role ${name}: ${path.join('.') || 'the argument'} is undefined`,
      fix: 'pass a value; a callback returns an object as (host) => ({ … })',
    }));
    throw invalidVars(problems.length > 0 ? problems.map(toDiagnostic) : undefinedVars, {
      host: host.name,
      role: name,
    });
  }
  reportDroppedVars(name, definition.vars, input, host.vars);
  const vars = parsed.data;
  const diagnostics = definition.refuse?.(vars, host, inventory) ?? [];
  if (diagnostics.length > 0) throw invalidVars(diagnostics, { host: host.name, role: name });
  return {
    vars,
    async run(context) {
      const isSelected: TaskSelector = (...tags) => {
        // A complete run leaves such a task out, and would report its resources.
        if (tags.includes('never') && selectTask(...tags)) pauseRecording(context);
        return selectTask(...tags);
      };
      await withRoleFiles(definition.dir, () =>
        // A copy would read every key of the context, which the engine tracks.
        definition.run(Object.assign(requireFamily(context, name, definition.families), { isSelected }), vars),
      );
    },
  };
}

/** Combines all problems and their fixes into one error. */
const invalidVars = (diagnostics: readonly Diagnostic[], place: ErrorLocation): KonvergeError =>
  badInput(diagnostics.map(({ message }) => message).join('\n'), {
    place,
    fix: [...new Set(diagnostics.map(({ fix }) => fix))].join('\n'),
  });
