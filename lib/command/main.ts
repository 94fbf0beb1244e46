import { parse } from 'node:path';
import { type PreparedPlay, preparePlays } from '../engine/prepare.ts';
import { selectPlays, withWork } from '../engine/select-plays.ts';
import { badInput } from '../errors.ts';
import { clusterOf, type LoadedInventory, staying } from '../inventory/index.ts';
import type { Play, Playbook } from '../play/play.ts';
import { codeOf } from '../record/code-of.ts';
import { journalFolder, lastRun } from '../record/journal.ts';
import { readPlan, refuseOtherVars, refuseUnwritable } from '../record/plan-file.ts';
import { restOf, unfinished } from '../record/resume.ts';
import { refuseSelection, startingAt, type TypedSelection } from '../record/selection.ts';
import { count } from '../report/duration.ts';
import { closest } from '../suggest.ts';
import { agreed } from './consent.ts';
import { findInventory } from './find-inventory.ts';
import { type Flags, parseFlags } from './flags.ts';
import { helpText } from './help.ts';
import { listing } from './listing.ts';
import type { Flagged } from './own-flags.ts';
import { type Command, print, runAsProgram, typedAs } from './program.ts';
import { runPlaybook } from './run-playbook.ts';
import { inventoryFor, limited } from './select.ts';
import { varsListing } from './vars-listing.ts';

/** Runs the playbook when its file is the program; does nothing when the file is only imported. Sets the exit code. */
export function main<G extends string, V>(meta: ImportMeta, book: Playbook<G, V> | Flagged<G, V>): Promise<void> {
  return runAsProgram(meta, commandOf(book));
}

/** What the playbook's program does with its arguments. */
export const commandOf =
  <G extends string, V>(given: Playbook<G, V> | Flagged<G, V>): Command =>
  async (args, file) => {
    const own: Flagged<G, V> = 'specs' in given ? given : { specs: {}, book: () => given };
    const flags = parseFlags(args, own.specs);
    const about = { command: typedAs(file), description: given.description };
    if (flags.help) return print(helpText(parse(file).name, own.specs, about));
    const book = own.book(flags.own);
    const inventory = await inventoryFor<G, V>(flags, file, book.optional);
    if (flags.showVars !== undefined) print(await varsListing(flags.showVars, inventory));
    const files = { program: file, inventoryFile: findInventory(flags.inventory, file) };
    return act(book, flags, inventory, { ...files, own });
  };

interface Surroundings<G extends string, V> {
  readonly program: string;
  readonly inventoryFile: string;
  readonly own: Flagged<G, V>;
}

async function act<G extends string, V>(
  book: Playbook<G, V>,
  flags: Flags,
  inventory: LoadedInventory<G, V>,
  { program, inventoryFile, own }: Surroundings<G, V>,
): Promise<number> {
  const { plan, past, selection } = selectionOf(book.name, flags, inventoryFile);
  const plays = book.build(clusterOf(inventory, book.optional));
  const hosts = limited(selection.limit, inventory);
  checkTags(selection, plays);
  const selected = selectPlays(plays, { ...selection, hosts });
  if (selected.length === 0) {
    throw badInput('nothing is selected: no role of this playbook has these tags on these hosts', {
      fix: 'see --list-tasks, without --tags and --limit',
    });
  }
  const chosen = withWork(startingAt(selected, selection.startAt));
  const isList = flags.list !== undefined;
  const prepared = await preparePlays(chosen, staying(inventory.hosts), inventory.showVars, { rehearsed: !isList });
  if (flags.showVars !== undefined) return 0;
  if (flags.list !== undefined) return print(listing(flags.list, book.name, chosen));
  if (flags.validate) return print(validated(prepared));
  const dirs = chosen.flatMap((play) => play.steps.flatMap(({ dir }) => dir ?? []));
  // A check keeps no journal, and so need not know.
  const surroundings = { inventory: inventory.hosts, code: flags.check ? '' : codeOf(program, dirs) };
  const rest = past === undefined ? undefined : restOf(prepared, past, surroundings);
  const resumed = past === undefined || rest === undefined ? undefined : { ...rest, run: past };
  const work = { playbook: book.name, flags, selection, ...surroundings, inventoryFile, plan, resumed };
  const played = inventory.hosts.filter(({ name }) =>
    chosen.some((play) => play.hosts.some((host) => host.name === name)),
  );
  if (plan !== undefined) refuseOtherVars(plan, played);
  if (flags.out !== undefined) refuseUnwritable(flags.out);
  await agreed(own, { played, leaving: clusterOf(inventory).leaving.hosts }, flags);
  const exitCode = await runPlaybook({ ...work, plays: rest?.plays ?? prepared });
  const isWhole = selection.tags.length === 0 && selection.skipTags.length === 0 && selection.limit === undefined;
  if (book.epilogue !== undefined && exitCode === 0 && isWhole && !flags.check && !flags.json) {
    print(`\n${book.epilogue({ folder: inventory.folder, inventoryFlag: flags.inventory })}`);
  }
  return exitCode;
}

/** The selection that was typed, or the one that a plan or a journal brings. @throws BadInput */
function selectionOf(playbook: string, flags: Flags, inventoryFile: string) {
  const { tags, skipTags, limit, startAt } = flags;
  const typed: TypedSelection = {
    tags,
    skipTags,
    ...(limit === undefined ? {} : { limit }),
    ...(startAt === undefined ? {} : { startAt }),
  };
  if (flags.plan !== undefined) {
    refuseSelection('--plan', typed);
    const plan = readPlan(flags.plan, playbook);
    return { plan, past: undefined, selection: plan.selection };
  }
  if (!flags.resume) return { plan: undefined, past: undefined, selection: typed };
  refuseSelection('--resume', typed);
  const past = unfinished(lastRun(journalFolder(inventoryFile), playbook, inventoryFile), playbook);
  return { plan: undefined, past, selection: past.selection };
}

function validated(plays: readonly PreparedPlay[]): string {
  const hosts = new Set(plays.flatMap((play) => play.hosts.map(({ name }) => name)));
  const roles = new Set(
    plays.flatMap((play) => play.hosts.flatMap((host) => play.stepsOn(host).map(({ role }) => role))),
  );
  return `${count(roles.size, 'role')} for ${count(hosts.size, 'host')}: vars and templates are right. Nothing was contacted.`;
}

function checkTags<V>(selection: TypedSelection, plays: readonly Play<V>[]): void {
  const own = plays.flatMap((play) => [...(play.options.tags ?? []), ...play.steps.flatMap((step) => step.tags)]);
  const known = [...new Set([...own, 'all', 'always', 'never', 'tagged', 'untagged'])].toSorted();
  for (const tag of [...selection.tags, ...selection.skipTags]) {
    if (known.includes(tag)) continue;
    const near = closest(tag, known);
    throw badInput(`unknown tag '${tag}'`, {
      fix: `${near === undefined ? '' : `did you mean '${near}'? `}known tags: ${known.join(', ')}`,
    });
  }
}
