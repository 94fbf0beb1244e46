// What all MySQL resources do about a server that gives no answer, and about a replica.

import { inspect } from 'node:util';
import {
  type AnyResource,
  type Change,
  type Diagnostic,
  type Fault,
  fault,
  type KonvergeError,
  type Reader,
  type Resource,
  refused,
  refuseFault,
  type Subject,
} from '../../lib/index.ts';
import { allowBatching, type BatchablePlan } from '../database-data/batch.ts';
import { probeScript } from './probe.ts';
import {
  execute,
  type MysqlServerOptions,
  type NoAnswer,
  notInstalled,
  parseAnswer,
  type Queries,
  type Server,
} from './server.ts';

/** Something that must hold before the changes can be made. An earlier step may still see to it. */
export interface Requirement extends Diagnostic {
  /** The title of the resource that would. */
  readonly step: string;
}

/** What a resource must do on a server. */
export interface Plan extends BatchablePlan {
  /** Only `apply` calls it, so it may salt a password, or throw for what an earlier step should have done. */
  statements(): readonly string[];
  /** Why the changes cannot be made. */
  readonly problem?: Diagnostic | undefined;
  /** Like `problem`, but the author can accept them. */
  readonly refusals?: readonly Fault[];
  readonly unmet?: readonly Requirement[];
  /** What keeps the declaration from being in effect after the changes. `step` is the title of a resource that ends it. */
  readonly faults?: readonly (Fault & { readonly step?: string })[];
  readonly notes?: readonly string[];
}

export const noChanges: Plan = { changes: [], statements: () => [] };

interface Definition {
  readonly kind: string;
  readonly id: string;
  readonly options: MysqlServerOptions;
  readonly queries: Queries;
  plan(server: Server): Plan;
  /** What its changes affect, for `reads` of other plans. Without it, the resource joins no batch. */
  readonly writes?: readonly string[];
  /** With --check, marks the changes that an earlier resource may make unnecessary. */
  markUncertain?(changes: readonly Change[], earlier: readonly AnyResource[]): readonly Change[];
  /** Two resources for one subject conflict if they differ in this. Default: whether the kind ends with `Absent`. */
  readonly setting?: string;
  /** The names by which `defineServerSubject` finds the subject. */
  readonly details?: Readonly<Record<string, string>>;
  /** The arguments of the `…Absent` resource, before the server's options. Leave it out if the removal drops data. */
  readonly removal?: readonly [name: string, options: Readonly<Record<string, string | undefined>>];
  /** For an `…Absent` resource: whether another subject ends with its own. */
  readonly excludes?: (subject: Subject) => boolean;
}

export const onServer = (id: string, { socket }: MysqlServerOptions): string =>
  socket === undefined ? id : `${id} at ${socket}`;

export function serverResource(definition: Definition): Resource<Plan | NoAnswer> {
  const { kind, id, options, queries, excludes, writes } = definition;
  const type = kind.replace(/Absent$/, '');
  const isAbsent = type !== kind;
  const subject: Subject = { type, name: id, ...detailsOf(definition), ...removalOf(definition) };
  const planOf = new WeakMap<readonly Change[], Plan>();

  const resource: Resource<Plan | NoAnswer> = {
    kind,
    id,
    manages: { [`${type} ${id}`]: definition.setting ?? (isAbsent ? 'absent' : 'present') },
    traits: isAbsent ? { absentSubjects: [subject], ...(excludes && { excludes }) } : { subjects: [subject] },
    probe: {
      script: probeScript(options, queries),
      parse(out) {
        const answer = parseAnswer(out);
        return 'said' in answer
          ? answer
          : withServer(withReplicaProblem(definition.plan(answer), answer), answer, options);
      },
      faults: (state) => ('said' in state ? [] : (state.faults ?? [])),
      notes: (state) => ('said' in state ? [] : (state.notes ?? [])),
    },

    refuse: findRefusal,

    diff(state) {
      if ('said' in state) {
        const path = isAbsent ? 'remove it' : 'create or update it';
        const cause = state.said === notInstalled ? 'is not installed yet' : `gives no answer: ${state.said}`;
        return [{ path, dependsOn: `the server, which ${cause}` }];
      }

      const changes = [...state.changes];
      planOf.set(changes, state);
      return changes;
    },

    async explain(host, changes, run) {
      if (run?.check !== true) return [];

      const plan = planOf.get(changes);
      const predicted = plan === undefined ? [] : predict(host, plan, run.earlier);
      return predicted.length > 0 ? predicted : (definition.markUncertain?.(changes, run.earlier) ?? []);
    },

    async apply(host, state) {
      if ('said' in state) throw refused(`the server gives no answer: ${state.said}`, { fix: connectionFix });
      if (state.unmet?.[0] !== undefined) throw toError(state.unmet[0]);

      await execute(host, options, state.statements(), `${kind} ${id}`);
    },
  };
  const server = `${onServer('MySQL', options)} ${options.optionFile ?? ''}`;
  return writes === undefined ? resource : allowBatching<Plan, NoAnswer>(resource, { server, writes });
}

const toError = ({ message, fix }: Diagnostic): KonvergeError => refused(message, { fix });

function findRefusal(state: Plan | NoAnswer): KonvergeError | undefined {
  if ('said' in state)
    return state.hasConnected ? refused(`the server rejects a query: ${state.said}`, { fix: queryFix }) : undefined;
  return state.refusals?.values().map(refuseFault).find(Boolean) ?? (state.problem && toError(state.problem));
}

/** With --check, the server lacks what the earlier resources would have done. @throws Refused if none of them can help */
function predict(host: Reader, plan: Plan, earlier: readonly AnyResource[]): readonly Change[] {
  const titles = new Set(earlier.map(({ kind, id }) => `${kind} ${id}`));
  const unknown = earlier.findLast(mayRunSql);

  const unmet = plan.unmet?.find(({ step }) => !titles.has(step));
  if (unmet !== undefined) {
    if (unknown === undefined) throw toError(unmet);
    const dependsOn = `${unknown.kind} ${unknown.id}, because ${unmet.message}`;
    return plan.changes.map((change) => ({ ...change, dependsOn }));
  }

  // The engine asks a resource for its faults only after its changes.
  if (unknown === undefined && !earlier.some(({ kind }) => /^mysql\w+Absent$/.test(kind))) {
    for (const { id, message, fix, step = '' } of plan.faults ?? [])
      if (!titles.has(step)) host.note?.(`may fail: ${message}; ${fix}`, id);
  }
  return [];
}

/** False for what only changes files, or the user, database or grant in its own id. */
const mayRunSql = ({ kind, traits }: AnyResource): boolean =>
  traits?.paths === undefined && !/^mysql(User|Database|Grant)(Absent)?$/.test(kind);

export const ownLoginProblem = (accountId: string): Diagnostic => ({
  message: `konverge logs in as ${accountId}, and would lose its access`,
  fix: 'set optionFile to a file with the login of another administrator',
});

const queryFix = 'correct the option that it names, or set optionFile to a file with the login of an administrator';
const connectionFix =
  'install and start the server in an earlier step; set socket if it has another one, and optionFile if root needs a password';

/** Without `socket`, the id does not say which server is meant. */
function withServer(plan: Plan, { socket, candidates }: Server, options: MysqlServerOptions): Plan {
  if (options.socket !== undefined) return plan;

  const ambiguity = fault('mysql-several-servers', {
    message: `the host runs several servers, with the sockets ${candidates.toSorted().join(', ')}`,
    fix: 'set socket to one of them',
  });
  return {
    ...plan,
    changes: plan.changes.length === 0 ? [] : [...plan.changes, { path: 'server', to: socket, isDetail: true }],
    refusals: [...(candidates.length > 1 ? [ambiguity] : []), ...(plan.refusals ?? [])],
  };
}

/** An administrator can write despite `read_only`, and an account that differs on a replica can stop replication. */
function withReplicaProblem(plan: Plan, { readOnlyBecause }: Server): Plan {
  if (readOnlyBecause === undefined || plan.changes.length === 0) return plan;

  const message = `the server ${readOnlyBecause}, and differs: ${plan.changes.map(({ path }) => path).join(', ')}`;
  return { ...plan, problem: { message, fix: 'declare it on the primary, which replicates it to this server' } };
}

function detailsOf({ details, options: { socket, optionFile } }: Definition): Pick<Subject, 'details'> {
  if (details === undefined) return {};
  return { details: { ...details, ...(socket && { socket }), ...(optionFile && { optionFile }) } };
}

function removalOf({ kind, removal, options: { socket, optionFile } }: Definition): Pick<Subject, 'removal'> {
  if (removal === undefined) return {};

  const given = Object.entries({ ...removal[1], socket, optionFile }).filter(([, value]) => value !== undefined);
  const values = [removal[0], ...(given.length > 0 ? [Object.fromEntries(given)] : [])];
  return { removal: `${kind}Absent(${values.map((value) => inspect(value, { breakLength: Infinity })).join(', ')})` };
}
