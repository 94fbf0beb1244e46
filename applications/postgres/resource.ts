// What all PostgreSQL resources do about a server that gives no answer, a standby, and what does not exist yet.

import { inspect } from 'node:util';
import {
  badInput,
  type Change,
  type Diagnostic,
  type Fault,
  fields,
  type Resource,
  type ResourceTraits,
  refused,
  type Subject,
  secretText,
  z,
} from '../../lib/index.ts';
import { allowBatching, type BatchablePlan } from '../database-data/batch.ts';
import { hasFailed, probeScript } from './probe.ts';
import { inDatabase, psql } from './psql.ts';
import { predictRequirements, type Requirement, toRefusal } from './requirements.ts';
import { addressOf, selectionCodes } from './servers.ts';
import { displayName, textArray } from './sql.ts';
import { defineSubjectTypes, parseSubjectName, withPort } from './subjects.ts';

export type { Requirement };

defineSubjectTypes();

export interface PostgresServerOptions {
  /** The server's port, which also selects its socket. It is required if the host has several servers. */
  readonly port?: number | undefined;
}

/** What a resource must do on a server. */
export interface Plan extends BatchablePlan {
  /** A function, because it may salt a password. */
  sql(): string;
  /** What must hold before the changes can be made. An earlier step may still see to it. */
  readonly unmet?: readonly Requirement[];
  /** Why no step can make the changes possible. */
  readonly problem?: Diagnostic;
  /** What keeps the declaration from being in effect. */
  readonly faults?: readonly Fault[];
}

/** The state of a PostgreSQL resource. `error` is the reason why it is unknown. */
export type PostgresState = Plan | { readonly error: string };

export const noChanges: Plan = { changes: [], sql: () => '' };

export interface Definition<Row> extends PostgresServerOptions {
  readonly kind: string;
  readonly name: string;
  /** The database in which `select` and the changes run. */
  readonly database?: string;
  /** The users that the changes refer to. */
  readonly users?: readonly string[];
  /** A query for at most one row. */
  readonly select: string;
  /** psql's input that may print a JSON object with further fields of that row. */
  readonly selectMore?: string | undefined;
  readonly row: z.ZodType<Row>;
  /** There is no row if the query has none, or if `database` does not exist. */
  plan(row: Row | undefined): Plan;
  /** What its changes affect, for `reads` of other plans. Without it, the resource joins no batch. */
  readonly writes?: readonly string[];
  /** Two resources with one name conflict if they differ in these. */
  readonly settings?: Readonly<Record<string, string | boolean | undefined>>;
  /** The arguments of the `…Absent` resource, without the port. Leave them out if it drops data. */
  readonly removal?: readonly [name: string, options?: object];
  /** For an `…Absent` resource: whether another subject of the same server ends with its own. */
  readonly alsoRemoves?: (subject: Subject) => boolean;
}

const serverRow = z.object({
  name: z.string(),
  isStandby: z.boolean(),
  missingUsers: z.array(z.string()),
  hasDatabase: z.boolean(),
});

const notInstalled = 'it is not installed';

export function serverResource<Row>(definition: Definition<Row>): Resource<PostgresState> {
  const { kind, port, database, writes } = definition;
  const id = withPort(definition.name, port);
  if (port !== undefined && !fields.port.safeParse(port).success)
    throw badInput(`${kind} ${definition.name}: ${inspect(port)} is not a port`, { fix: 'use a number such as 5432' });

  const inTarget = (sql: string): string => (database === undefined ? sql : inDatabase(database, sql));
  const selectRow = `SELECT to_jsonb(found) FROM (${definition.select}) found;\n${definition.selectMore ?? ''}`;
  const sql = `${selectServer(definition)}\n${inTarget(selectRow)}`;
  const unmetOf = new WeakMap<readonly Change[], readonly Requirement[]>();

  const resource: Resource<PostgresState> = {
    kind,
    id,
    ...declare(definition, id),
    probe: {
      script: probeScript(port, { sql, database }),
      parse: (out) => parseState(definition, out.toString()),
      faults: (state) => ('error' in state ? [] : (state.faults ?? [])),
    },

    refuse: (state) => ('error' in state || state.problem === undefined ? undefined : toError(state.problem)),

    diff(state) {
      if ('error' in state) {
        const path = kind.endsWith('Absent') ? 'remove it' : 'create or update it';
        const cause = state.error === notInstalled ? 'is not installed yet' : `gives no answer: ${state.error}`;
        return [{ path, dependsOn: `PostgreSQL, which ${cause}` }];
      }

      const changes = [...state.changes];
      unmetOf.set(changes, state.unmet ?? []);
      return changes;
    },

    async explain(_host, changes, run) {
      if (run?.check !== true) return [];

      const dependsOn = predictRequirements(unmetOf.get(changes) ?? [], run.earlier);
      return dependsOn === undefined ? [] : changes.map((change) => ({ ...change, dependsOn }));
    },

    async apply(host, state) {
      if ('error' in state) {
        throw refused(`PostgreSQL gives no answer: ${state.error}`, {
          fix: 'start it in an earlier step, as the role postgres does, and let the system user postgres log in over its socket',
        });
      }
      const refusal = state.unmet?.values().map(toRefusal).find(Boolean);
      if (refusal !== undefined) throw refusal;

      // The SQL may hold the hash of a password.
      await host.run(psql(addressOf(port)), { stdin: secretText`${inTarget(state.sql())}\n`, what: `${kind} ${id}` });
    },
  };
  return writes === undefined
    ? resource
    : allowBatching<Plan, { readonly error: string }>(resource, { server: withPort('PostgreSQL', port), writes });
}

const toError = ({ message, fix }: Diagnostic): ReturnType<typeof refused> => refused(message, { fix });

const selectServer = ({ users = [], database = 'postgres' }: Definition<unknown>): string => `SELECT jsonb_build_object(
  'name', coalesce(nullif(current_setting('cluster_name'), ''), 'port ' || current_setting('port')),
  'isStandby', pg_is_in_recovery(),
  'missingUsers', ARRAY(SELECT unnest(${textArray(users)}) EXCEPT SELECT rolname::text FROM pg_roles),
  'hasDatabase', EXISTS (SELECT FROM pg_database WHERE datname = ANY (${textArray([database])})));`;

/** Each result is one line of JSON. Other lines are warnings or errors, and the last one has the exit code. */
function parseState<Row>(definition: Definition<Row>, output: string): PostgresState {
  const lines = output.split('\n').filter((line) => line !== '');
  const [first, ...parts] = lines.filter((line) => line.startsWith('{"'));

  if (lines.at(-1) === `exit ${selectionCodes.notInstalled}`) return { error: notInstalled };
  if (lines.at(-1) === `exit ${selectionCodes.severalServers}`)
    return { ...noChanges, problem: { message: lines.at(-2) ?? '', fix: 'set `port` to that of one of them' } };

  if (first === undefined || hasFailed(lines)) {
    const messages = lines.filter((line) => !line.startsWith('{"') && line !== 'exit 0');
    const said = messages.find((line) => /error|fatal/i.test(line)) ?? messages[0];
    const error = said === 'exit 124' ? 'timed out' : (said ?? 'no output');
    if (first === undefined) return { error };
    return { ...noChanges, problem: { message: `a query has failed: ${error}`, fix: "read the server's log" } };
  }

  const server = serverRow.parse(JSON.parse(first));
  const row = Object.fromEntries(parts.flatMap((part) => Object.entries(z.looseObject({}).parse(JSON.parse(part)))));
  const plan = definition.plan(parts.length === 0 ? undefined : definition.row.parse(row));
  if (plan.changes.length === 0) return plan;

  if (server.isStandby) {
    const message = `the server is a standby, and differs: ${plan.changes.map(({ path }) => path).join(', ')}`;
    return { ...plan, problem: { message, fix: 'declare it on the primary, which replicates it to this server' } };
  }

  const { port, database = '' } = definition;
  const missing = [
    ...server.missingUsers.map((name) => toCreate('postgresUser', 'user', name, port)),
    ...(server.hasDatabase ? [] : [toCreate('postgresDatabase', 'database', database, port)]),
  ];
  const changes = [...plan.changes, { path: 'server', to: server.name, isDetail: true }];
  return { ...plan, changes, unmet: [...missing, ...(plan.unmet ?? [])] };
}

const toCreate = (kind: string, noun: string, name: string, port: number | undefined): Requirement => ({
  step: `${kind} ${withPort(displayName(name), port)}`,
  message: `the ${noun} ${displayName(name)} does not exist, and nothing earlier declares it`,
  fix: `ensure it first with ${kind}, or correct the name`,
});

/** Tells the engine what the resource determines, so that it can report conflicts and leftovers. */
function declare(
  { kind, port, settings = {}, removal, alsoRemoves }: Definition<unknown>,
  id: string,
): { readonly manages: Readonly<Record<string, string>>; readonly traits: ResourceTraits } {
  const type = kind.replace(/Absent$/, '');
  const title = `${type} ${id}`;
  if (type !== kind) {
    const isHere = ({ name }: Subject): boolean => parseSubjectName(name).port === port;
    const implied = alsoRemoves && { excludes: (subject: Subject) => isHere(subject) && alsoRemoves(subject) };
    return { manages: { [title]: 'absent' }, traits: { absentSubjects: [{ type, name: id }], ...implied } };
  }

  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  const manages = Object.fromEntries([
    [title, 'present'],
    ...given.map(([key, value]) => [`${title} ${key}`, `${value}`]),
  ]);
  if (removal === undefined) return { manages, traits: { subjects: [{ type, name: id }] } };

  const [name, options] = removal;
  const values = [name, { ...options, ...(port !== undefined && { port }) }]
    .map((value) => inspect(value, { breakLength: Number.POSITIVE_INFINITY }))
    .filter((code) => code !== '{}');
  return { manages, traits: { subjects: [{ type, name: id, removal: `${type}Absent(${values.join(', ')})` }] } };
}
