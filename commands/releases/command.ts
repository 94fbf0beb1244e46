import { isClusterHost } from '../../cluster/core/topology.ts';
import { commonFlags, type FlagSpecs, parseArguments, refuseArguments } from '../../lib/cli/arguments.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { inventoryFlags } from '../../lib/cli/host-flags.ts';
import { type InventoryFlags, loadCliInventory } from '../../lib/cli/inventory.ts';
import { type Command, formatInvocation, print } from '../../lib/cli/program.ts';
import { badInput, commandFailed } from '../../lib/core/errors.ts';
import { recordPins, withPlaceholders } from '../../lib/core/pins.ts';
import { type HostView, withoutLeavingHosts } from '../../lib/inventory/index.ts';
import { createPins } from '../../lib/inventory/lock-file.ts';
import { hasClusterVars, kubernetesHooks } from '../hooks.ts';
import { type LockOptions, runOffline, sourceFix, withWorkDir } from '../lock/command.ts';
import { openNetwork } from '../lock/http.ts';
import { type CheckedVersion, checkVersions } from './check.ts';
import { formatReport } from './report.ts';
import { releasesTable } from './table.ts';

export const releasesFlags = {
  check: { type: 'boolean', short: 'C', about: "ask the project's sources for newer patch releases" },
  ...inventoryFlags,
  ...commonFlags,
} as const satisfies FlagSpecs;

const help = {
  description: `List the component versions for each Kubernetes release.
It contacts no host, and writes nothing. See node_modules/konverge/docs/operations/patch-releases.md.`,
  options: { Options: releasesFlags },
  exitCodes: `  0 success   1 unexpected error, or a source could not be asked
  3 invalid input   5 --check found newer patch releases`,
};

/** Creates the `releases` command. */
export const releasesCommand =
  <G extends string, V>(options: LockOptions<G, V>): Command =>
  async (args, program) => {
    const { values, positionals } = parseArguments(args, releasesFlags);
    const invocation = formatInvocation(program);
    if (values.help === true) return print(formatHelp({ ...help, usage: `${invocation} [--check]` }));
    refuseArguments(positionals, `run ${invocation} without arguments`);
    const flags = { inventory: values.inventory, vars: values.var ?? [], conventions: kubernetesHooks.conventions };
    if (values.check === true) return checkReleases(options, flags, program);
    if (flags.inventory !== undefined || flags.vars.length > 0)
      throw badInput('-i and -e have no effect on the list of releases', { fix: 'add --check, or remove them' });
    return print(releasesTable(new Date()));
  };

async function checkReleases<G extends string, V>(
  { playbooks, network }: LockOptions<G, V>,
  flags: InventoryFlags,
  program: string,
): Promise<number> {
  // With placeholders, a version that is not locked yet can be checked too.
  const pins = recordPins(withPlaceholders(createPins()));
  const optional = playbooks.flatMap((book) => book.optional ?? []);
  const inventory = await loadCliInventory<G, V>({ ...flags, pins, offline: true }, program, optional);

  const active = withoutLeavingHosts(inventory.hosts);
  const hosts = active.flatMap((host: HostView) => (hasClusterVars(host) && isClusterHost(host) ? [host] : []));
  if (hosts.length === 0) {
    throw badInput('releases --check reads the versions of a Kubernetes cluster, and this inventory has none', {
      fix: "run it in a cluster's project, or name its inventory with -i",
    });
  }

  await runOffline(playbooks, inventory);
  const usesHelm = pins.requests().some(({ kind, name }) => kind === 'releases' && /^helm-\d/.test(name));
  const results = await withWorkDir((dir) =>
    checkVersions({ ...openNetwork(network?.(active) ?? {}, dir), hasFallback: true }, hosts, { usesHelm }),
  );

  print(formatReport(results, inventory.showVars, flags.inventory));
  refuseFailures(results);
  return results.some(({ newer }) => newer.length > 0) ? 5 : 0;
}

/** @throws CommandFailed if a search is incomplete */
function refuseFailures(results: readonly CheckedVersion[]): void {
  const failed = results.filter(({ failures }) => failures.length > 0);
  if (failed.length === 0) return;
  throw commandFailed(`cannot check ${[...new Set(failed.map(({ key }) => key))].join(', ')} for newer releases`, {
    said: failed.flatMap(({ failures }) => failures).join('\n'),
    fix: sourceFix,
  });
}
