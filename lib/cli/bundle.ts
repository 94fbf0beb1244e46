import { resolve } from 'node:path';
import {
  type DebianArchives,
  detectDebianArchives,
  makeBundle,
  openStore,
  parseSystem,
  type Sources,
  startProgress,
  systemNames,
  verifyBundle,
} from '../bundle/index.ts';
import { badInput } from '../core/errors.ts';
import { collectNeeds } from '../engine/needs.ts';
import { createCluster, type HostView, withoutLeavingHosts } from '../inventory/index.ts';
import type { Playbook } from '../play/play.ts';
import { formatCount } from '../report/format.ts';
import { printToStderr } from '../report/index.ts';
import { type FlagSpecs, parseArguments, singleArgument } from './arguments.ts';
import { loadCliInventory, loadCliInventoryQuietly } from './inventory.ts';
import { type Command, print, runAsProgram } from './program.ts';

/** One screen: what an operator needs to type. */
export const bundleHelp = `Usage: npx konverge bundle DIR --for SYSTEM/ARCH

Makes DIR a bundle: all that the hosts of the inventory take from the internet, for a site that has none. Run
it again after it broke off: it goes on where it was. docs/bundle.md says how hosts come to use it.

      --for SYSTEM/ARCH  what the hosts run, as ${systemNames.join(', ')};
                         once for each kind
      --verify           is every byte of DIR as it was when it was made?
  -i, --inventory FILE   default: the project's hosts.ts
  -e, --var KEY=VALUE    a var for this once
  -v, --verbose          stacks of failures
  -h, --help

Exit codes
  0 all ok   1 unexpected, or no source had a file   2 --verify: something is not as it was   3 bad input
`;

export const bundleFlags = {
  for: { type: 'string', multiple: true, example: '--for debian12/amd64' },
  verify: { type: 'boolean' },
  inventory: { type: 'string', short: 'i', once: true, example: '--inventory hosts.ts' },
  var: { type: 'string', short: 'e', multiple: true, example: '-e versions.kubernetes=1.36.4' },
  verbose: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
} as const satisfies FlagSpecs;

export interface BundleOptions<G extends string, V> {
  /** what the hosts will be able to do from the bundle alone */
  readonly playbooks: readonly Playbook<G, V>[];
  /** who has it all today, by the hosts as they are, and by where this machine has Debian's packages from */
  readonly sources: (hosts: readonly HostView<V>[], here: DebianArchives) => Sources;
}

/** Makes and verifies bundles. Sets the exit code. */
export const runBundleCommand = <G extends string, V>(meta: ImportMeta, options: BundleOptions<G, V>): Promise<void> =>
  runAsProgram(meta, bundleCommand(options));

/** What the program does with its arguments. */
export const bundleCommand =
  <G extends string, V>({ playbooks, sources: sourcesFor }: BundleOptions<G, V>): Command =>
  async (args, program) => {
    const { values, positionals } = parseArguments(args, bundleFlags);
    if (values.help === true) return print(bundleHelp);
    const fix = 'type for example npx konverge bundle /srv/bundle --for debian12/amd64';
    const dir = singleArgument(positionals, 'in which folder?', fix);
    const folder = resolve(dir);
    if (values.verify === true) return verified(folder);
    const systems = systemsOf(values.for ?? []);
    const { inventory: file, var: vars = [] } = values;
    const optional = playbooks.flatMap((book) => book.optional ?? []);
    const today = await loadCliInventory<G, V>({ inventory: file, vars }, program, optional);
    const sources = sourcesFor(withoutLeavingHosts(today.hosts), await detectDebianArchives());
    const bundled = { inventory: file, vars: [...vars, sources.override] };
    const there = await loadCliInventoryQuietly<G, V>(bundled, program, optional);
    const plays = playbooks.flatMap((book) => book.build(createCluster(there, book.optional)));
    const wishes = [];
    for (const system of systems)
      wishes.push({ system, needs: await collectNeeds(plays, withoutLeavingHosts(there.hosts), system) });
    const store = openStore(folder, { warn: printToStderr });
    const stop = startProgress(folder, process.stderr);
    await makeBundle(store, wishes, sources).finally(stop);
    return print(
      `${dir} has all that ${formatCount(withoutLeavingHosts(today.hosts).length, 'host')} need: ${formatCount(store.lock().size, 'file')}.`,
    );
  };

/** @throws BadInput: nobody can guess what hosts run that may not be reachable from here */
function systemsOf(names: readonly string[]) {
  const fix = 'type for example --for debian12/amd64; npx konverge facts tells what hosts run';
  if (names.length === 0) throw badInput('for which systems?', { fix });
  return names.map((name) => {
    const system = parseSystem(name);
    if (system !== undefined) return system;
    throw badInput(`--for ${name}: bundles are made for ${systemNames.join(', ')}, and the same with /arm64`, { fix });
  });
}

async function verified(folder: string): Promise<number> {
  const damages = await verifyBundle(folder);
  if (damages.length === 0) return print('Every byte is as it was.');
  printToStderr(damages.join('\n'));
  return 2;
}
