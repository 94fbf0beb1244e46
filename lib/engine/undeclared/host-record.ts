import { isDeepStrictEqual } from 'node:util';
import type { Session } from '../../connection/session.ts';
import { asKonvergeError, isHostError } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isAccepted } from '../../core/warning.ts';
import type { Undeclared } from '../../report/events.ts';
import type { AnyResource } from '../../resources/contract.ts';
import { type StoredRecord, unreadableNoteId } from '../../resources/records/store.ts';
import { keysCoveredBy, subjectKey } from '../../resources/subjects/declared.ts';
import { inRemovalOrder, presenceProbe, removalCode } from '../../resources/subjects/removal.ts';
import type { Emit } from '../emit.ts';
import { parseProbeResult } from '../results.ts';
import { Declarations, type Entries, listAdditions, toEntries } from './declarations.ts';
import { type Entry, type Owner, type PlaybookRecord, recordName, selectRecord } from './playbook-record.ts';

export interface RecordOptions {
  readonly owner: Omit<Owner, 'host'>;
  /** Whether the project no longer has this playbook, inventory or host. */
  readonly isGone: (other: Owner) => boolean;
  readonly check: boolean;
  readonly emit: Emit;
  /** Returns the records of all playbooks on a connected host, by name. */
  read(host: string): ReadonlyMap<string, StoredRecord>;
  write(session: Session, name: string, entries: readonly Entry[], owner: Owner): Promise<void>;
}

/** Keeps the playbook's record on one host up to date during a run. A problem with it is only a note. */
export class HostRecord {
  readonly declarations: Declarations;
  readonly #session: Session;
  readonly #options: RecordOptions;
  readonly #owner: Owner;
  readonly #record: PlaybookRecord;
  /** What the file holds. Undefined if it must be written in any case. */
  #written: Entries | undefined;
  #writeError: string | undefined;

  constructor(host: string, session: Session, options: RecordOptions) {
    this.#session = session;
    this.#options = options;
    this.#owner = { ...options.owner, host };
    this.#record = selectRecord(options.read(host), this.#owner, options.isGone);
    const { entries, status, predecessors } = this.#record;
    const earlier = toEntries(entries);
    this.declarations = new Declarations(earlier);
    this.#written = status === 'damaged' || predecessors.length > 0 ? undefined : earlier;
    for (const text of this.#record.notes) this.#note(unreadableNoteId, text);
  }

  /** Records new subjects before they are created, so that a killed run cannot lose them. */
  async writeAhead(resources: readonly AnyResource[], role: string): Promise<void> {
    if (this.#writeError !== undefined) return;
    const { entries } = this.declarations;
    if (listAdditions(resources, role, this.#written ?? new Map()).length === 0) return;
    await this.#write(toEntries([...entries.values(), ...listAdditions(resources, role, entries)]));
  }

  /** Returns what a complete run has not declared, and is still on the host. Forgets what is gone. */
  async findUndeclared(): Promise<readonly Undeclared[]> {
    const { entries, absentKeys } = this.declarations;
    const candidates = this.#listCandidates();
    if (candidates.length === 0) return [];
    const declared = [...this.declarations.listDeclared(), ...this.#record.readOthers().entries];
    const found = await this.#probe(candidates, declared);
    for (const { entry, state } of found) if (state === 'absent') entries.delete(subjectKey(entry));
    const remaining = found.filter(({ entry, state }) => state !== 'absent' && !absentKeys.has(subjectKey(entry)));
    return inRemovalOrder(remaining, ({ entry }) => entry).map(({ entry, state, caution }) => ({
      host: this.#owner.host,
      role: entry.role,
      kind: entry.type,
      name: entry.name,
      ...omitUndefined({
        removal: removalCode(entry, declared),
        caution: caution ?? (state === 'unknown' ? 'konverge cannot tell whether it still exists' : undefined),
      }),
    }));
  }

  /** This also drops what was written ahead for resources that a failed role has not reached. */
  async save(): Promise<void> {
    const { entries } = this.declarations;
    if (!isDeepStrictEqual(entries, this.#written)) await this.#write(new Map(entries));
    if (this.#writeError !== undefined)
      this.#note('record-not-written', `cannot record what the playbook declares on this host: ${this.#writeError}`);
  }

  #listCandidates(): readonly Entry[] {
    const undeclared = this.declarations
      .conclude()
      .filter(({ type, name }) => ![`${type} ${name}`, `${this.#owner.host}: ${type} ${name}`].some(isAccepted));
    if (undeclared.length === 0) return [];
    const others = this.#record.readOthers();
    for (const text of others.notes) this.#note(unreadableNoteId, text);
    const covered = new Set(others.entries.flatMap((entry) => keysCoveredBy(entry)));
    return undeclared.filter((entry) => !covered.has(subjectKey(entry)));
  }

  /** Takes at most one round trip. */
  async #probe(candidates: readonly Entry[], declared: readonly Entry[]): Promise<readonly ProbedEntry[]> {
    const probes = candidates.map((entry) => presenceProbe(entry, declared));
    const scripts = probes.flatMap((probe) => probe?.script ?? []);
    const results = scripts.length === 0 ? [] : await this.#session.run(scripts, { repeatable: true }).catch(() => []);
    return candidates.map((entry, i) => {
      const probe = probes[i];
      if (probe === undefined) return { entry, state: 'unknown' };
      try {
        return { entry, ...parseProbeResult(probe, results[scripts.indexOf(probe.script)], 'read') };
      } catch {
        return { entry, state: 'unknown' };
      }
    });
  }

  async #write(entries: Entries): Promise<void> {
    if (this.#options.check || this.#record.status === 'newer') return;
    try {
      await this.#options.write(this.#session, recordName(this.#owner), [...entries.values()], this.#owner);
      for (const name of this.#written === undefined ? this.#record.predecessors : [])
        await this.#options.write(this.#session, name, [], this.#owner);
      this.#written = entries;
      this.#writeError = undefined;
    } catch (error) {
      if (!isHostError(error)) throw error;
      const { message, details } = asKonvergeError(error);
      this.#writeError = details.said || message;
    }
  }

  #note(id: string, text: string): void {
    this.#options.emit({ type: 'note', host: this.#owner.host, role: 'record', id, text });
  }
}

interface ProbedEntry {
  readonly entry: Entry;
  readonly state: 'present' | 'absent' | 'unknown';
  readonly caution?: string | undefined;
}
