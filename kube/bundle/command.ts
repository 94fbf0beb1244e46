import { resolve } from 'node:path';
import { commonFlags, type FlagSpecs, parseArguments, singleArgument } from '../../lib/cli/arguments.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { inventoryFlags } from '../../lib/cli/host-flags.ts';
import { loadCliInventory, loadCliInventoryQuietly, readCliPins } from '../../lib/cli/inventory.ts';
import { type Command, print } from '../../lib/cli/program.ts';
import { formatCount } from '../../lib/core/count.ts';
import { badInput } from '../../lib/core/errors.ts';
import { recordPins } from '../../lib/core/pin-recorder.ts';
import { collectNeeds } from '../../lib/engine/needs.ts';
import { createCluster, type HostView, withoutLeavingHosts } from '../../lib/inventory/index.ts';
import type { Playbook } from '../../lib/play/play.ts';
import { printToStderr } from '../../lib/report/index.ts';
import { verifyBundle } from './checksums.ts';
import type { Sources } from './context.ts';
import { type DebianArchives, detectDebianArchives } from './local-archives.ts';
import { makeBundle } from './make.ts';
import { startProgress } from './progress.ts';
import { openStore } from './store.ts';
import { parseSystem, systemNames } from './systems.ts';

export const bundleFlags = {
  for: {
    type: 'string',
    multiple: true,
    placeholder: 'SYSTEM/ARCH',
    example: '--for debian12/amd64',
    about: `target system (repeatable): ${systemNames.join(', ')}`,
  },
  verify: { type: 'boolean', about: 'verify the checksums of the files in DIR' },
  ...inventoryFlags,
  ...commonFlags,
} as const satisfies FlagSpecs;

export const bundleHelp = formatHelp({
  usage: 'npx konverge bundle DIR --for SYSTEM/ARCH',
  description: `Download everything the hosts need into DIR, for an air-gapped installation.
Run it again to resume an interrupted download. See docs/operations/air-gapped.md.`,
  options: { Options: bundleFlags },
  exitCodes: `  0 success   1 unexpected error or failed download
  2 --verify found damaged files   3 invalid input`,
});

export interface BundleOptions<G extends string, V> {
  /** The playbooks that must be able to run from the bundle alone. */
  readonly playbooks: readonly Playbook<G, V>[];
  /** Returns the download sources for the hosts, given the Debian archives that this machine uses. */
  readonly sources: (hosts: readonly HostView<V>[], archives: DebianArchives) => Sources;
}

/** Creates the `bundle` command. */
export const bundleCommand =
  <G extends string, V>({ playbooks, sources: resolveSources }: BundleOptions<G, V>): Command =>
  async (args, program) => {
    const { values, positionals } = parseArguments(args, bundleFlags);
    if (values.help === true) return print(bundleHelp);
    const fix = 'run, for example, npx konverge bundle /srv/bundle --for debian12/amd64';
    const dir = singleArgument(positionals, 'missing bundle directory', fix);
    const folder = resolve(dir);
    if (values.verify === true) return verify(folder);
    const systems = parseSystems(values.for ?? []);
    const { inventory: file, var: vars = [] } = values;
    const optional = playbooks.flatMap((book) => book.optional ?? []);
    const online = await loadCliInventory<G, V>({ inventory: file, vars, offline: true }, program, optional);
    const sources = resolveSources(withoutLeavingHosts(online.hosts), await detectDebianArchives());
    const pins = recordPins(readCliPins({ inventory: file, vars }, program));
    const offlineFlags = { inventory: file, vars: [...vars, sources.override], pins, offline: true };
    const offline = await loadCliInventoryQuietly<G, V>(offlineFlags, program, optional);
    const plays = playbooks.flatMap((book) => book.build(createCluster(offline, book.optional)));
    const hosts = withoutLeavingHosts(offline.hosts);
    const targets = [];
    for (const system of systems) targets.push({ system, needs: await collectNeeds(plays, hosts, system) });
    const store = openStore(folder, { warn: printToStderr });
    const stopProgress = startProgress(folder, process.stderr);
    await makeBundle(store, targets, sources, pins.found()).finally(stopProgress);
    return print(
      `${dir} is complete: ${formatCount(store.lock().size, 'file')} for ${formatCount(hosts.length, 'host')}.`,
    );
  };

/** @throws BadInput if `--for` is missing or invalid. The hosts may be unreachable, so their systems cannot be detected. */
function parseSystems(names: readonly string[]) {
  const fix = 'use, for example, --for debian12/amd64; npx konverge facts shows the system of each host';
  if (names.length === 0) throw badInput('--for is required', { fix });
  return names.map((name) => {
    const system = parseSystem(name);
    if (system !== undefined) return system;
    throw badInput(
      `--for ${name}: unsupported system; supported are ${systemNames.join(', ')} and their /arm64 variants`,
      { fix },
    );
  });
}

async function verify(folder: string): Promise<number> {
  const problems = await verifyBundle(folder);
  if (problems.length === 0) return print('All checksums match.');
  printToStderr(problems.join('\n'));
  return 2;
}
