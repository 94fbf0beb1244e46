import type { Session } from '../connection/session.ts';
import type { Emit } from '../engine/emit.ts';
import type { EventOfType, ResourceStatus, Undeclared } from '../report/events.ts';
import type { Change } from '../resources/contract.ts';
import { queryOf } from '../resources/query.ts';
import { asWritten } from '../script/stop-on-failure.ts';

/** A resource that differed from its desired state, a wait whose condition was not met at first, or a rollback. */
export interface AppliedChange {
  /** The host on which the change happened. */
  readonly host: string;
  /** The host whose role made the change. It differs from `host` when the role uses `on`. */
  readonly by: string;
  /** The resource title, such as `file /etc/chrony.conf`. */
  readonly name: string;
  /** `changed`, `would-change` or `failed`; `ok` for a wait, which changes nothing. */
  readonly status: ResourceStatus;
  readonly changes: readonly Change[];
  /** The scripts that the apply ran. Empty with `check`. */
  readonly ran: readonly ExecutedScript[];
}

export interface ExecutedScript {
  readonly text: string;
  /** Empty for a streamed file. */
  readonly stdin: string;
}

export interface RunResult {
  readonly appliedChanges: readonly AppliedChange[];
  /** The notes of the role, of its resources and of the project. */
  readonly notes: readonly string[];
  /** With the option `playbook`: what its earlier runs declared, this one does not, and is still on the host. */
  readonly undeclared?: readonly Undeclared[];
  /** Returns one line per change, such as `mn01: file /etc/chrony.conf`. */
  said(): readonly string[];
}

/** Records a run from its events and from the scripts that its sessions execute. */
interface Recorder {
  readonly result: RunResult;
  readonly record: Emit;
  /** Wraps a session to record its writes. */
  watch(session: Session): Session;
}

function toAppliedChange(event: Omit<EventOfType<'rollback'>, 'at'>): AppliedChange {
  const { host: by, on: host = by, id, status, resources } = event;
  const changes = resources.map((title) => ({ path: `restore ${title}` }));
  return { host, by, name: `rollback ${id}`, status: status === 'failed' ? 'failed' : 'changed', changes, ran: [] };
}

/** A rollback is listed as a whole, and the `explain` of a firewall only reads. */
const unlistedQueries: ReadonlySet<string | undefined> = new Set(['rollback', 'firewall']);

/** These run a script in every run, and leave nothing behind. */
const routineKinds: ReadonlySet<string> = new Set(['acmeWebroot']);

export function createRecorder(): Recorder {
  const appliedChanges: AppliedChange[] = [];
  const notes: string[] = [];
  const written = new Map<string, ExecutedScript[]>();

  return {
    result: {
      appliedChanges,
      notes,
      said: () => appliedChanges.map(({ host, name }) => `${host}: ${name}`),
    },
    record(event) {
      if (event.type === 'note') notes.push(event.text);
      if (event.type === 'rollback' && event.status !== 'planned') appliedChanges.push(toAppliedChange(event));
      if (event.type !== 'resource') return;

      const { host: by, on: host = by, kind, id, status, changes } = event;
      const ran = written.get(host) ?? [];
      written.delete(host);
      // Waits and failed resources are not reported as changed, but they count if they ran a script.
      const isRoutine = status === 'ok' && routineKinds.has(kind);
      const isApplied = (ran.length > 0 && !isRoutine) || status === 'changed' || status === 'would-change';
      if (isApplied) appliedChanges.push({ host, by, name: `${kind} ${id}`, status, changes, ran });
    },
    watch: (session) => ({
      host: session.host,
      get trips() {
        return session.trips;
      },
      upload: (from, to) => session.upload(from, to),
      lock: (...args) => session.lock(...args),
      interrupt: () => session.interrupt(),
      close: () => session.close(),
      run(scripts, options = {}) {
        const [script] = scripts;
        if (options.repeatable !== true && script !== undefined && !unlistedQueries.has(queryOf(script)?.kind)) {
          const ran = {
            text: asWritten(script.text),
            stdin: Buffer.isBuffer(options.stdin) ? options.stdin.toString() : '',
          };
          written.set(session.host, [...(written.get(session.host) ?? []), ran]);
        }
        return session.run(scripts, options);
      },
    }),
  };
}
