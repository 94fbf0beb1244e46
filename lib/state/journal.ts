import { randomUUID } from 'node:crypto';
import { appendFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { badInput } from '../core/errors.ts';
import { maxStateMebibytes, readInputFile } from '../core/input-file.ts';
import { checkFormatVersion } from '../core/stored-format.ts';
import { selectionSchema } from './selection.ts';

const headerSchema = z.object({
  v: z.literal(1),
  type: z.literal('run'),
  playbook: z.string(),
  inventory: z.string(),
  selection: selectionSchema,
  at: z.string(),
  /** The version of konverge. */
  version: z.string(),
  hosts: z.array(z.string()).readonly(),
  /** The plan file, if the run applied one. */
  plan: z.string().optional(),
  salt: z.string(),
});
const roleSchema = z.object({
  type: z.literal('role'),
  host: z.string(),
  play: z.string(),
  role: z.string(),
  /** Distinguishes repeated uses of a role in one play, starting at 0. */
  nth: z.number(),
  /** The fingerprint of the role's inputs on this host. */
  inputs: z.string(),
});
const lineSchema = z.discriminatedUnion('type', [
  headerSchema,
  roleSchema,
  z.object({ type: z.literal('end'), at: z.string() }),
]);

export type JournalHeader = z.infer<typeof headerSchema>;
/** A role that has completed on a host. */
export type CompletedRole = Omit<z.infer<typeof roleSchema>, 'type'>;

export interface PastRun extends JournalHeader {
  readonly done: readonly CompletedRole[];
  /** The completion time, or undefined if the run did not complete. */
  readonly completed: string | undefined;
}

export interface Journal {
  add(done: CompletedRole): void;
  end(): void;
}

const maxJournals = 20;

/** Journals are stored in `.konverge` next to the inventory. */
export const journalDirectory = (inventoryFile: string): string => join(dirname(inventoryFile), '.konverge', 'runs');

/**
 * Creates the journal of a new run. Each completed role is appended immediately, so that it survives a killed run.
 * The file is readable only by its owner and is ignored by git. @throws file system errors
 */
export function createJournal(
  directory: string,
  header: JournalHeader,
  carriedOver: readonly CompletedRole[],
): Journal {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  writeFileSync(join(directory, '..', '.gitignore'), '*\n', { mode: 0o600 });
  const path = join(directory, `${header.at.replaceAll(/[^0-9TZ]/g, '')}-${randomUUID().slice(0, 8)}.jsonl`);
  writeFileSync(path, `${JSON.stringify(header)}\n`, { flag: 'wx', mode: 0o600 });
  const add = (line: object): void => appendFileSync(path, `${JSON.stringify(line)}\n`);
  for (const done of carriedOver) add({ type: 'role', ...done });
  for (const old of listJournals(directory).slice(0, -maxJournals)) rmSync(join(directory, old), { force: true });
  return {
    add: (done) => add({ type: 'role', ...done }),
    end: () => add({ type: 'end', at: new Date().toISOString() }),
  };
}

/** Returns the last run of this playbook on this inventory, if there is one. @throws BadInput for an unreadable file or a newer format */
export function readLastRun(directory: string, playbook: string, inventory: string): PastRun | undefined {
  for (const name of listJournals(directory).toReversed()) {
    const path = join(directory, name);
    const bytes = readInputFile(path, maxStateMebibytes);
    if (!Buffer.isBuffer(bytes))
      throw badInput(`--resume: ${path} ${bytes.problem}`, { fix: 'delete that file, or run without --resume' });

    // A crash may have cut the last line within a character.
    const text = bytes.toString('utf8');
    // The newer journal may belong to this playbook, in which case older ones are out of date.
    const newer = checkFormatVersion('journal', `--resume: ${path}`, text.split('\n', 1)[0] ?? '');
    if (newer !== undefined) throw badInput(newer.message, { fix: `${newer.fix}, or run without --resume` });
    const run = parseRun(text);
    if (run?.playbook === playbook && run.inventory === inventory) return run;
  }
  return undefined;
}

/** Ignores a line that a crash truncated, or whose type is unknown. */
function parseRun(text: string): PastRun | undefined {
  const lines = text.split('\n').flatMap((line) => {
    try {
      return lineSchema.safeParse(JSON.parse(line)).data ?? [];
    } catch {
      return [];
    }
  });
  const [header] = lines;
  if (header?.type !== 'run') return undefined;
  const done = lines.filter((line) => line.type === 'role');
  return { ...header, done, completed: lines.find((line) => line.type === 'end')?.at };
}

/** Lists the journal files, oldest first. */
function listJournals(directory: string): readonly string[] {
  try {
    return readdirSync(directory)
      .filter((name) => name.endsWith('.jsonl'))
      .toSorted();
  } catch {
    return [];
  }
}
