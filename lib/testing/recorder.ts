import type { Session } from '../connection/session.ts';
import type { Emit } from '../engine/emit.ts';
import type { ResourceStatus } from '../report/events.ts';
import type { Change } from '../resources/contract.ts';

/** A resource that was not as wished, or a gate that had to be waited for. */
export interface AppliedChange {
  /** where it was done */
  readonly host: string;
  /** the host whose role did it, which may have reached another one */
  readonly by: string;
  /** `file /etc/chrony.conf` */
  readonly name: string;
  /** `changed`, `would-change`, `failed`; `ok` of a gate, which changes nothing */
  readonly status: ResourceStatus;
  readonly changes: readonly Change[];
  /** what was run to change it; under `check` nothing */
  readonly ran: readonly ExecutedScript[];
}

export interface ExecutedScript {
  readonly text: string;
  readonly stdin: string;
}

export interface RunResult {
  readonly appliedChanges: readonly AppliedChange[];
  /** what the operator was told */
  readonly notes: readonly string[];
  /** `mn01: file /etc/chrony.conf`, one a deed */
  said(): readonly string[];
}

/** Writes down what a run does, from the events that it says and from what its sessions carry. */
export interface Ledger {
  readonly done: RunResult;
  readonly hear: Emit;
  /** The same session, whose writes are noted. */
  watched(session: Session): Session;
}

export function ledger(): Ledger {
  const deeds: AppliedChange[] = [];
  const notes: string[] = [];
  const written = new Map<string, ExecutedScript[]>();
  return {
    done: { appliedChanges: deeds, notes, said: () => deeds.map(({ host, name }) => `${host}: ${name}`) },
    hear(event) {
      if (event.type === 'note') notes.push(event.text);
      if (event.type !== 'resource') return;
      const { host: by, on: host = by, kind, id, status, changes } = event;
      const ran = written.get(host) ?? [];
      written.delete(host);
      // A gate is never a change, and one that failed has no changes to tell of.
      const isDeed = ran.length > 0 || status === 'changed' || status === 'would-change';
      if (isDeed) deeds.push({ host, by, name: `${kind} ${id}`, status, changes, ran });
    },
    watched: (session) => ({
      host: session.host,
      get trips() {
        return session.trips;
      },
      upload: (from, to) => session.upload(from, to),
      lock: (holder) => session.lock(holder),
      interrupt: () => session.interrupt(),
      close: () => session.close(),
      run(scripts, options = {}) {
        const [script] = scripts;
        if (options.repeatable !== true && script !== undefined) {
          const ran = { text: script.text, stdin: options.stdin?.toString() ?? '' };
          written.set(session.host, [...(written.get(session.host) ?? []), ran]);
        }
        return session.run(scripts, options);
      },
    }),
  };
}
