import { parse } from 'node:path';
import { badInput } from '../core/errors.ts';
import { closest } from '../core/suggest.ts';
import { type PreparedPlay, preparePlays } from '../engine/prepare.ts';
import { dropEmptyPlays, selectPlays } from '../engine/select-plays.ts';
import { createCluster, type LoadedInventory, withoutLeavingHosts } from '../inventory/index.ts';
import type { Play, Playbook } from '../play/play.ts';
import { formatCount } from '../report/format.ts';
import { fingerprintCode } from '../state/code-fingerprint.ts';
import { journalDirectory, readLastRun } from '../state/journal.ts';
import { assertPlanVarsMatch, assertPlanWritable, readPlan } from '../state/plan-file.ts';
import { findRemainingWork, requireResumableRun } from '../state/resume.ts';
import { assertNoSelectionFlags, type SelectionFlags, startAtRole } from '../state/selection.ts';
import { confirmRun } from './consent.ts';
import type { PlaybookWithFlags } from './custom-flags.ts';
import { findInventory } from './find-inventory.ts';
import { type Flags, parseFlags } from './flags.ts';
import { formatPlaybookHelp } from './help.ts';
import { loadCliInventory, resolveLimit } from './inventory.ts';
import { formatListing } from './listing.ts';
import { type Command, formatInvocation, print, runAsProgram } from './program.ts';
import { runPlaybook } from './run-playbook.ts';
import { formatVarsListing } from './vars-listing.ts';

/** Runs the playbook when its file is the program; does nothing when the file is only imported. Sets the exit code. */
export function main<G extends string, V>(
  meta: ImportMeta,
  book: Playbook<G, V> | PlaybookWithFlags<G, V>,
): Promise<void> {
  return runAsProgram(meta, playbookCommand(book));
}

/** What the playbook's program does with its arguments. */
export const playbookCommand =
  <G extends string, V>(given: Playbook<G, V> | PlaybookWithFlags<G, V>): Command =>
  async (args, file) => {
    const own: PlaybookWithFlags<G, V> = 'specs' in given ? given : { specs: {}, book: () => given };
    const flags = parseFlags(args, own.specs);
    const about = { command: formatInvocation(file), description: given.description };
    if (flags.help) return print(formatPlaybookHelp(parse(file).name, own.specs, about));
    const book = own.book(flags.custom);
    const inventory = await loadCliInventory<G, V>(flags, file, book.optional);
    if (flags.showVars !== undefined) print(await formatVarsListing(flags.showVars, inventory));
    const files = { program: file, inventoryFile: findInventory(flags.inventory, file) };
    return act(book, flags, inventory, { ...files, own });
  };

interface Surroundings<G extends string, V> {
  readonly program: string;
  readonly inventoryFile: string;
  readonly own: PlaybookWithFlags<G, V>;
}

async function act<G extends string, V>(
  book: Playbook<G, V>,
  flags: Flags,
  inventory: LoadedInventory<G, V>,
  { program, inventoryFile, own }: Surroundings<G, V>,
): Promise<number> {
  const { plan, past, selection } = selectionOf(book.name, flags, inventoryFile);
  const plays = book.build(createCluster(inventory, book.optional));
  const hosts = resolveLimit(selection.limit, inventory);
  checkTags(selection, plays);
  const selected = selectPlays(plays, { ...selection, hosts });
  if (selected.length === 0) {
    throw badInput('nothing is selected: no role of this playbook has these tags on these hosts', {
      fix: 'see --list-tasks, without --tags and --limit',
    });
  }
  const chosen = dropEmptyPlays(startAtRole(selected, selection.startAt));
  const isList = flags.list !== undefined;
  const prepared = await preparePlays(chosen, withoutLeavingHosts(inventory.hosts), inventory.showVars, {
    validate: !isList,
  });
  if (flags.showVars !== undefined) return 0;
  if (flags.list !== undefined) return print(formatListing(flags.list, book.name, chosen));
  if (flags.validate) return print(validated(prepared));
  const dirs = chosen.flatMap((play) => play.steps.flatMap(({ dir }) => dir ?? []));
  // A check keeps no journal, and so need not know.
  const surroundings = { inventory: inventory.hosts, code: flags.check ? '' : fingerprintCode(program, dirs) };
  const rest = past === undefined ? undefined : findRemainingWork(prepared, past, surroundings);
  const resumed = past === undefined || rest === undefined ? undefined : { ...rest, run: past };
  const work = { playbook: book.name, flags, selection, ...surroundings, inventoryFile, plan, resumed };
  const played = inventory.hosts.filter(({ name }) =>
    chosen.some((play) => play.hosts.some((host) => host.name === name)),
  );
  if (plan !== undefined) assertPlanVarsMatch(plan, played);
  if (flags.out !== undefined) assertPlanWritable(flags.out);
  await confirmRun(own, { played, leaving: createCluster(inventory).leaving.hosts }, flags);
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
  const typed: SelectionFlags = {
    tags,
    skipTags,
    ...(limit === undefined ? {} : { limit }),
    ...(startAt === undefined ? {} : { startAt }),
  };
  if (flags.plan !== undefined) {
    assertNoSelectionFlags('--plan', typed);
    const plan = readPlan(flags.plan, playbook);
    return { plan, past: undefined, selection: plan.selection };
  }
  if (!flags.resume) return { plan: undefined, past: undefined, selection: typed };
  assertNoSelectionFlags('--resume', typed);
  const past = requireResumableRun(readLastRun(journalDirectory(inventoryFile), playbook, inventoryFile), playbook);
  return { plan: undefined, past, selection: past.selection };
}

function validated(plays: readonly PreparedPlay[]): string {
  const hosts = new Set(plays.flatMap((play) => play.hosts.map(({ name }) => name)));
  const roles = new Set(
    plays.flatMap((play) => play.hosts.flatMap((host) => play.stepsOn(host).map(({ role }) => role))),
  );
  return `${formatCount(roles.size, 'role')} for ${formatCount(hosts.size, 'host')}: vars and templates are right. Nothing was contacted.`;
}

function checkTags<V>(selection: SelectionFlags, plays: readonly Play<V>[]): void {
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
