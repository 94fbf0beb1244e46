import { isDeepStrictEqual } from 'node:util';
import type { Session } from '../../connection/session.ts';
import { asKonvergeError, isHostError } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isAccepted } from '../../core/warning.ts';
import { batchableOf } from '../../resources/batched-write.ts';
import type { AnyResource, Probe, Subject } from '../../resources/contract.ts';
import { entryKey, type RecordEntry, type StoredRecord, unreadableNoteId } from '../../resources/records/store.ts';
import { keysCoveredBy, subjectKey, subjectsOf } from '../../resources/subjects/declared.ts';
import { type Existence, existenceIn } from '../../resources/subjects/existence.ts';
import { type Presence, unknown } from '../../resources/subjects/presence.ts';
import { existenceProbe, presenceProbe } from '../../resources/subjects/removal.ts';
import { takesOver } from '../../resources/subjects/takeovers.ts';
import type { Script } from '../../script/sh.ts';
import type { Emit } from '../emit.ts';
import type { Item } from '../ensure-steps/call.ts';
import { parseProbeResult } from '../results.ts';
import { Declarations, type Declarer, type Entries, toEntries } from './declarations.ts';
import { describeLeftovers, type Leftovers, noLeftovers, type ProbedEntry } from './leftovers.ts';
import {
  type Entry,
  type OtherRecord,
  type Owner,
  type PlaybookRecord,
  type Provenance,
  recordName,
  selectRecord,
} from './playbook-record.ts';

export interface RecordOptions {
  readonly owner: Omit<Owner, 'host'>;
  /** Whether the project no longer has this playbook, inventory or host. */
  readonly isGone: (other: Owner) => boolean;
  /** Set if the project's id is only its name, which another project may have too. */
  readonly hasDerivedId?: boolean;
  /** Loads the modules that define these types of subjects, which the project may no longer import. */
  readonly loadSubjectTypes?: ((types: readonly string[]) => Promise<unknown>) | undefined;
  readonly check: boolean;
  readonly emit: Emit;
  /** Returns the records of all playbooks on a connected host, by name. */
  read(host: string): ReadonlyMap<string, StoredRecord>;
  write(session: Session, name: string, update: RecordUpdate): Promise<void>;
  /** See lib/resources/records/waiting-list.ts. Records in memory have none. */
  readonly waitingList?: {
    markStarted(name: string, entries: readonly Entry[]): Script;
    /** Returns the entries that count now. */
    readCounted(session: Session, name: string): Promise<readonly RecordEntry[]>;
  };
}

interface RecordUpdate {
  readonly entries: readonly Entry[];
  /** Those of them that count only once their apply has started. */
  readonly waiting: readonly Entry[];
  readonly owner: Owner;
  /** Whether the file that it replaces must be kept. */
  readonly isDamaged: boolean;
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
  /** The entries of the host's waiting list, until their start is known. */
  #waiting = new Map<string, Entry>();
  /** The keys of the subjects whose apply has failed or lost its connection, and may have created them. */
  readonly #unfinished = new Set<string>();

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

  /** Records new subjects and their origin before they are created, so that a killed run cannot lose either. */
  async writeAhead(items: readonly Item[], declarer: Declarer): Promise<void> {
    const { entries, pending } = this.declarations;
    const additions = (await this.#findAdditions(items, declarer)).map(({ entry, presence }) => ({
      ...entry,
      ...this.#findOrigin(entry, presence),
    }));
    for (const entry of additions) pending.set(subjectKey(entry), entry);

    const isWritten = additions.every((entry) => isDeepStrictEqual(entry, this.#written?.get(subjectKey(entry))));
    if (!isWritten && this.#writeError === undefined)
      await this.#write(new Map([...entries, ...pending]), this.#selectWaiting(items));
  }

  /** The first item is applied at once. A resource that cannot join a batch may run no command, which would mark its start. */
  #selectWaiting([first, ...later]: readonly Item[]): readonly Entry[] {
    if (first === undefined || this.#options.waitingList === undefined) return [];
    const keysOf = ({ resource }: Item): readonly string[] => subjectsOf(resource).map(subjectKey);
    const keys = new Set(later.filter(({ resource }) => batchableOf(resource) !== undefined).flatMap(keysOf));
    return [...keys.difference(new Set(keysOf(first))).difference(this.#unfinished)]
      .flatMap((key) => this.declarations.pending.get(key) ?? [])
      .filter(({ origin }) => origin === 'created');
  }

  /** Returns the script that must precede the first command of the resource's apply, if it needs one. */
  markStart(resource: AnyResource): Script | undefined {
    if (this.#waiting.size === 0) return undefined;
    const entries = subjectsOf(resource).flatMap((subject) => this.#waiting.get(subjectKey(subject)) ?? []);
    return entries.length === 0 ? undefined : this.#options.waitingList?.markStarted(recordName(this.#owner), entries);
  }

  /** For a batch without an answer. What its writes have created must not count as found when they are repeated. */
  async readStarts(): Promise<void> {
    if (this.#waiting.size === 0) return;
    const counted = await this.#options.waitingList?.readCounted(this.#session, recordName(this.#owner));
    const started = new Set(counted?.map(entryKey));
    for (const [key, entry] of this.#waiting) {
      if (!started.has(entryKey(entry))) continue;
      this.#waiting.delete(key);
      this.#unfinished.add(key);
    }
  }

  /** Probes only the subjects about which the current state of their resource does not tell. */
  async #findAdditions(items: readonly Item[], declarer: Declarer): Promise<readonly ProbedEntry[]> {
    const known: ProbedEntry[] = [];
    const toProbe: Entry[] = [];
    for (const [i, { resource, state, isOutdated = false }] of items.entries()) {
      const existenceOf = isOutdated ? undefined : existenceIn(resource, state);
      // The first item is applied without a check of its state, so an outdated one is worth a probe.
      if (existenceOf !== undefined || (i === 0 && isOutdated)) this.#reopenOrigin(resource);
      if (existenceOf !== undefined) this.#reopenMissingUsers(resource, existenceOf);

      for (const entry of this.declarations.listAdditions(resource, declarer)) {
        if (existenceOf !== undefined) known.push({ entry, presence: existenceOf(entry) });
        else if (takesOver(resource, state)) known.push({ entry, presence: { state: 'present' } });
        else toProbe.push(entry);
      }
    }
    return [...known, ...(await this.#probe(toProbe, existenceProbe))];
  }

  /** Neighbors are recorded together, but an earlier one may bring the subject of a later one, or redirect its path. */
  #reopenOrigin(resource: AnyResource): void {
    const { pending } = this.declarations;
    if (pending.size === 0) return;
    for (const key of subjectsOf(resource).map(subjectKey)) if (!this.#unfinished.has(key)) pending.delete(key);
  }

  /** A killed run may have recorded a user before an earlier resource has created the group of that name. */
  #reopenMissingUsers(resource: AnyResource, existenceOf: (subject: Subject) => Existence): void {
    const { entries } = this.declarations;
    for (const subject of subjectsOf(resource)) {
      const key = subjectKey(subject);
      if (entries.get(key)?.origin === 'created' && existenceOf(subject).hasGroup === true) entries.delete(key);
    }
  }

  /** A resource that needs no change has found its subjects on the host. */
  declare(resource: AnyResource, declarer: Declarer, isUnchanged: boolean): void {
    if (isUnchanged) this.#reopenOrigin(resource);
    else if (this.#waiting.size > 0)
      for (const subject of subjectsOf(resource)) this.#waiting.delete(subjectKey(subject));
    const state = isUnchanged ? 'present' : 'unknown';
    this.declarations.declare(resource, declarer, (subject) => this.#findOrigin(subject, { state }));
  }

  noteFailure(resource: AnyResource): void {
    for (const subject of subjectsOf(resource)) this.#unfinished.add(subjectKey(subject));
  }

  /** Returns what a complete run has not declared, and is still on the host. Forgets what is gone. */
  async findUndeclared(): Promise<Leftovers> {
    const { entries, absentKeys } = this.declarations;
    const undeclared = this.declarations
      .conclude()
      .filter(({ type, name }) => !isAccepted(`${type} ${name}`, this.#owner.host));
    if (undeclared.length === 0) return noLeftovers;

    await this.#options.loadSubjectTypes?.(undeclared.map(({ type }) => type));
    const others = this.#record.readOthers();
    const candidates = this.#withoutHidden(undeclared, others);
    const declared = [...this.declarations.listDeclared(), ...others.flatMap((other) => other.entries)];
    const found = await this.#probe(candidates, (entry) => presenceProbe(entry, declared));
    for (const { entry, presence } of found) if (presence.state === 'absent') entries.delete(subjectKey(entry));

    const remaining = found.filter(({ entry }) => entries.has(subjectKey(entry)) && !absentKeys.has(subjectKey(entry)));
    return describeLeftovers(this.#owner.host, remaining, {
      declared,
      absentKeys,
      hasDerivedId: this.#options.hasDerivedId === true,
    });
  }

  async save(): Promise<void> {
    const { entries, pending } = this.declarations;
    // What a failed role has not created may be created by hand before the next run.
    const unconfirmed = [...pending.values()].filter(({ origin }) => origin !== 'found');
    for (const { entry, presence } of await this.#probe(unconfirmed, existenceProbe)) {
      const key = subjectKey(entry);
      // The run has not reported its resource, so an earlier one may have brought it.
      const isInDoubt = presence.state === 'present' && !this.#unfinished.has(key);
      const { origin: _origin, foundGroup: _foundGroup, ...withoutOrigin } = entry;
      if (presence.state !== 'absent') entries.set(key, isInDoubt ? withoutOrigin : entry);
    }

    if (this.#waiting.size > 0 || !isDeepStrictEqual(entries, this.#written)) await this.#write(new Map(entries));
    if (this.#writeError !== undefined)
      this.#note('record-not-written', `cannot record what the playbook declares on this host: ${this.#writeError}`);
  }

  /** The presence is that from before the subject's first apply. */
  #findOrigin(subject: Subject, { state, hasGroup }: Presence): Provenance {
    if (state === 'absent') return { origin: 'created', ...omitUndefined({ foundGroup: hasGroup }) };

    const [first, ...others] = this.#record.findElsewhere(subject);
    if (first === undefined) return state === 'present' ? { origin: 'found' } : {};
    const { origin, foundGroup } = first;
    return others.every((other) => other.origin === origin) ? omitUndefined({ origin, foundGroup }) : {};
  }

  /** Leaves out the entries that another record declares, and names that record. */
  #withoutHidden(undeclared: readonly Entry[], others: readonly OtherRecord[]): readonly Entry[] {
    const hidden = new Set<Entry>();
    for (const other of others) {
      for (const text of other.notes) this.#note(unreadableNoteId, text);

      const covered = new Set(other.entries.flatMap((entry) => keysCoveredBy(entry)));
      const own = undeclared.filter((entry) => covered.has(subjectKey(entry)));
      for (const entry of own) hidden.add(entry);

      // A move to another playbook of the same inventory is common, and is named only once.
      const named = own.filter((entry) => !entry.undeclared || !hasSameHost(other.owner, this.#owner));
      if (named.length > 0) this.#note('record-hides-items', describeHidden(named, other));
    }
    return undeclared.filter((entry) => !hidden.has(entry));
  }

  /** Takes at most one round trip. */
  async #probe(
    entries: readonly Entry[],
    toProbe: (entry: Entry) => Probe<Presence> | undefined,
  ): Promise<readonly ProbedEntry[]> {
    const probes = entries.map(toProbe);
    const scripts = probes.flatMap((probe) => probe?.script ?? []);
    const results = scripts.length === 0 ? [] : await this.#session.run(scripts, { repeatable: true }).catch(() => []);
    return entries.map((entry, i) => {
      const probe = probes[i];
      if (probe === undefined) return { entry, presence: unknown };
      try {
        return { entry, presence: parseProbeResult(probe, results[scripts.indexOf(probe.script)], 'read') };
      } catch {
        return { entry, presence: unknown };
      }
    });
  }

  async #write(entries: Entries, waiting: readonly Entry[] = []): Promise<void> {
    if (this.#options.check || this.#record.status === 'newer') return;
    const update = { owner: this.#owner, isDamaged: this.#written === undefined && this.#record.status === 'damaged' };
    try {
      await this.#options.write(this.#session, recordName(this.#owner), {
        ...update,
        entries: [...entries.values()],
        waiting,
      });
      this.#waiting = toEntries(waiting);
      for (const name of this.#written === undefined ? this.#record.predecessors : [])
        await this.#options.write(this.#session, name, { ...update, entries: [], waiting: [] });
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

const hasSameHost = (other: Owner | undefined, { project, inventory, host }: Owner): boolean =>
  other?.project === project && other.inventory === inventory && other.host === host;

const maxNamedItems = 5;

function describeHidden(entries: readonly Entry[], { owner, path }: OtherRecord): string {
  const titles = entries.slice(0, maxNamedItems).map(({ type, name }) => `${type} ${name}`);
  const more = entries.length > maxNamedItems ? ` and ${entries.length - maxNamedItems} more` : '';
  const other =
    owner === undefined
      ? 'another record'
      : `the playbook ${owner.playbook} (project ${owner.project}, inventory ${owner.inventory || 'unknown'}, host ${owner.host})`;
  return `this playbook no longer declares ${titles.join(', ')}${more}, but ${other} does; if that no longer runs on this host, delete ${path}`;
}
