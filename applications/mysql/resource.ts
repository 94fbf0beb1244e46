// What all MySQL resources do about a server that gives no answer, and about a replica.

import { inspect } from 'node:util';
import {
  type Change,
  type Diagnostic,
  type Fault,
  fault,
  type Resource,
  refused,
  refuseFault,
  type Subject,
} from '../../lib/index.ts';
import { execute, type MysqlServerOptions, type NoAnswer, parseAnswer, queryScript, type Server } from './server.ts';

/** What a resource must do on a server. */
export interface Plan {
  readonly changes: readonly Change[];
  /** Only `apply` calls it, so it may salt a password, or throw for what an earlier step should have done. */
  statements(): readonly string[];
  /** Why the changes cannot be made. */
  readonly problem?: Diagnostic | undefined;
  /** Like `problem`, but the author can accept them. */
  readonly refusals?: readonly Fault[];
}

export const noChanges: Plan = { changes: [], statements: () => [] };

interface Definition {
  readonly kind: string;
  readonly id: string;
  readonly options: MysqlServerOptions;
  readonly queries: Readonly<Record<string, string>>;
  plan(server: Server): Plan;
  /** Two resources for one subject conflict if they differ in this. Default: whether the kind ends with `Absent`. */
  readonly setting?: string;
  /** The arguments of the `…Absent` resource, before the server's options. Leave it out if the removal drops data. */
  readonly removal?: readonly [name: string, options: Readonly<Record<string, string | undefined>>];
  /** For an `…Absent` resource: whether another subject ends with its own. */
  readonly excludes?: (subject: Subject) => boolean;
}

export const onServer = (id: string, { socket }: MysqlServerOptions): string =>
  socket === undefined ? id : `${id} at ${socket}`;

export function serverResource(definition: Definition): Resource<Plan | NoAnswer> {
  const { kind, id, options, queries, excludes } = definition;
  const type = kind.replace(/Absent$/, '');
  const isAbsent = type !== kind;
  const subject: Subject = { type, name: id, ...removalOf(definition) };

  return {
    kind,
    id,
    manages: { [`${type} ${id}`]: definition.setting ?? (isAbsent ? 'absent' : 'present') },
    traits: isAbsent ? { absentSubjects: [subject], ...(excludes && { excludes }) } : { subjects: [subject] },
    probe: {
      script: queryScript(options, queries),
      parse(out) {
        const answer = parseAnswer(out);
        return 'said' in answer
          ? answer
          : withServer(withReplicaProblem(definition.plan(answer), answer), answer, options);
      },
    },

    refuse(state) {
      if ('said' in state)
        return state.hasConnected ? refused(`the server rejects a query: ${state.said}`, { fix: queryFix }) : undefined;
      const refusal = state.refusals?.values().map(refuseFault).find(Boolean);
      return refusal ?? (state.problem && refused(state.problem.message, { fix: state.problem.fix }));
    },

    diff(state) {
      if ('said' in state) {
        const path = isAbsent ? 'remove it' : 'create or update it';
        return [{ path, dependsOn: `the server, which gives no answer: ${state.said}` }];
      }
      return state.changes;
    },

    async apply(host, state) {
      if ('said' in state) throw refused(`the server gives no answer: ${state.said}`, { fix: connectionFix });

      await execute(host, options, state.statements(), `${kind} ${id}`);
    },
  };
}

const queryFix = 'correct the option that it names, or set optionFile to a file with the login of an administrator';
const connectionFix =
  'install and start the server in an earlier step; set socket if it has another one, and optionFile if root needs a password';

/** Without `socket`, the id does not say which server is meant. */
function withServer(plan: Plan, { socket, candidates }: Server, options: MysqlServerOptions): Plan {
  if (options.socket !== undefined) return plan;

  const ambiguity = fault('ambiguous-server', {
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

function removalOf({ kind, removal, options: { socket, optionFile } }: Definition): Pick<Subject, 'removal'> {
  if (removal === undefined) return {};

  const given = Object.entries({ ...removal[1], socket, optionFile }).filter(([, value]) => value !== undefined);
  const values = [removal[0], ...(given.length > 0 ? [Object.fromEntries(given)] : [])];
  return { removal: `${kind}Absent(${values.map((value) => inspect(value, { breakLength: Infinity })).join(', ')})` };
}
