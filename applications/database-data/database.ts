// What migrations, dumps and restores need from a database server, and the resource that all of them are.

import {
  type AnyResource,
  asKonvergeError,
  type Change,
  type Diagnostic,
  type Fault,
  lines,
  type Resource,
  refused,
  refuseFault,
  type Script,
  sh,
  type WriteOptions,
  type Writer,
} from '../../lib/index.ts';

export interface MigrationRecord {
  readonly version: string;
  readonly name: string;
  readonly checksum: string;
  readonly isFinished: boolean;
}

export interface RestoreRecord {
  /** The name of the dump's file. */
  readonly name: string;
  readonly size: number;
}

export interface Contents {
  readonly exists: boolean;
  /** Views count too. konverge's records and the tables of extensions do not. */
  readonly hasTables: boolean;
  /** Whether a session holds the lock of migrations and restores. */
  readonly isLocked: boolean;
  readonly migrations: readonly MigrationRecord[];
  /** `unfinished` occurs only on a server that cannot restore in one transaction. */
  readonly restore: RestoreRecord | 'unfinished' | undefined;
}

export const noDatabase: Contents = {
  exists: false,
  hasTables: false,
  isLocked: false,
  migrations: [],
  restore: undefined,
};

export interface Database {
  /** The kinds of the server's resources start with it. */
  readonly prefix: 'postgres' | 'mysql';
  readonly name: string;
  /**
   * Returns a resource that probes the contents, and treats a standby or a server without an answer as the server's other
   * resources do. Its `apply` changes nothing.
   */
  describe(kind: string, listChanges: (contents: Contents) => readonly Change[]): AnyResource;
  /** Parses the output of that probe. Returns undefined if the server gave no answer. */
  parse(out: Buffer): Contents | undefined;
}

export interface Assessment {
  readonly changes: readonly Change[];
  /** Refuses the host before any change. */
  readonly problem?: Diagnostic | undefined;
  /** Like `problem`, but the author can accept them. */
  readonly faults?: readonly Fault[];
  /** Like `problem`, but an earlier resource may still remove it. It needs a change. */
  readonly obstacle?: Diagnostic | undefined;
  readonly notes?: readonly string[];
}

export interface Work {
  readonly host: Writer;
  readonly contents: Contents;
  /** Asks the server again. */
  readonly readContents: () => Promise<Contents>;
}

export interface Task {
  readonly kind: string;
  /** Prints lines that start with `finding `, about the host. `assess` gets the rest of each. */
  readonly findings?: Script;
  readonly noteId: string;
  assess(contents: Contents, findings: readonly string[]): Assessment;
  /** For `--check`: returns the earlier resource on which the changes depend. It may throw for one. */
  dependsOn?(earlier: readonly AnyResource[]): AnyResource | undefined;
  apply(work: Work): Promise<void>;
}

export interface DataState {
  /** The state of the resource from `describe`. */
  readonly server: unknown;
  readonly contents: Contents | undefined;
  readonly assessment: Assessment;
}

export function dataResource(database: Database, task: Task): Resource<DataState> {
  const server = database.describe(task.kind, (contents) => task.assess(contents, []).changes);
  const script = lines(task.findings ?? sh`:`, server.probe.script);
  const parse = (out: Buffer): DataState => parseState(database, task, server, out);
  const states = new WeakMap<readonly Change[], DataState>();

  return {
    kind: task.kind,
    id: server.id,
    probe: { script, parse, notes: ({ assessment }) => assessment.notes ?? [], noteId: () => task.noteId },

    refuse: ({ server: state, assessment: { problem, faults = [] } }) =>
      server.refuse?.(state) ?? (problem && toError(problem)) ?? faults.values().map(refuseFault).find(Boolean),

    diff(state, prior) {
      const own = state.assessment.changes;
      const ofServer = server.diff(state.server, prior);
      const dependsOn = state.contents === undefined ? ofServer[0]?.dependsOn : undefined;
      const known = ofServer.length > 0 ? ofServer : own;
      const changes = dependsOn === undefined ? known : own.map((change) => ({ ...change, dependsOn }));
      states.set(changes, state);
      return changes;
    },

    async explain(host, changes, run) {
      const state = states.get(changes);
      if (run?.check !== true || state?.contents === undefined) return [];

      const explained = (await server.explain?.(host, changes, run)) ?? [];
      const step = findDependency(database, task, state, { id: server.id, earlier: run.earlier });
      return step === undefined ? explained : changes.map((change) => ({ ...change, dependsOn: step }));
    },

    async apply(host, state, prior) {
      await server.apply(host, state.server, prior);
      const { contents = noDatabase, assessment } = state;
      if (!contents.exists) throw toError(missing(database));
      if (assessment.obstacle !== undefined) throw toError(assessment.obstacle);

      const readContents = async (): Promise<Contents> =>
        parse((await host.run(script, { what: 'read the records', secret: true, reprobe: false })).stdout).contents ??
        noDatabase;
      await task.apply({ host, contents, readContents });
    },
  };
}

function parseState(database: Database, task: Task, server: AnyResource, out: Buffer): DataState {
  const [start = ''] = /^(?:finding .*\n)*/.exec(out.toString('latin1')) ?? [];
  const findings = start.split('\n').map((line) => line.slice('finding '.length));
  const answer = out.subarray(start.length);
  const contents = database.parse(answer);
  return { server: server.probe.parse(answer), contents, assessment: task.assess(contents ?? noDatabase, findings) };
}

/** With --check, the database lacks what the earlier resources would have done. */
function findDependency(
  database: Database,
  task: Task,
  { contents, assessment }: DataState,
  { id, earlier }: { readonly id: string; readonly earlier: readonly AnyResource[] },
): string | undefined {
  const ofDatabase = earlier.filter((resource) => resource.id === id);
  const step = task.dependsOn?.(ofDatabase);
  if (step !== undefined) return `${step.kind} ${id}`;

  const isThere = contents?.exists === true || ofDatabase.some(({ kind }) => kind === `${database.prefix}Database`);
  const obstacle = isThere ? assessment.obstacle : missing(database);
  if (obstacle === undefined) return undefined;
  if (earlier.length === 0) throw toError(obstacle);
  return `an earlier step: ${obstacle.message}`;
}

const missing = ({ prefix, name }: Database): Diagnostic => ({
  message: `the database ${name} does not exist`,
  fix: `ensure it first with ${prefix}Database, or correct the name`,
});

const toError = ({ message, fix }: Diagnostic): ReturnType<typeof refused> => refused(message, { fix });

/** For a migration or a restore, which may take hours, and which a lost connection must not interrupt. */
export const longRunning: WriteOptions = { timeout: 86_400, runsOnce: true, reprobe: false };

/**
 * Makes a change that another session may have made while this one waited for the lock. The client then fails, and only
 * the records tell the two cases apart. `judge` returns `done`, or the fix for the failure.
 */
export async function attempt(
  { readContents }: Work,
  change: () => Promise<unknown>,
  judge: (contents: Contents) => string,
): Promise<void> {
  try {
    await change();
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    if (error.code !== 'CommandFailed') throw error;

    const contents = await readContents();
    if (!contents.exists) throw error;
    const fix = judge(contents);
    if (fix !== 'done') throw error.with({ fix });
  }
}
