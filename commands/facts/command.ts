import pLimit from 'p-limit';
import { parseArguments, refuseArguments } from '../../lib/cli/arguments.ts';
import { collectCredentials, type HostCredentials } from '../../lib/cli/credentials.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { type HostFlags, hostFlags, readHostFlags } from '../../lib/cli/host-flags.ts';
import { loadCliInventory, selectLimitedHosts } from '../../lib/cli/inventory.ts';
import { type Command, print, printFailure } from '../../lib/cli/program.ts';
import { asKonvergeError, isUnreachable, type KonvergeError } from '../../lib/core/errors.ts';
import { printableJson } from '../../lib/core/terminal.ts';
import { createHostPool } from '../../lib/engine/host-pool.ts';
import type { Host } from '../../lib/inventory/types.ts';
import { formatFacts } from '../../lib/report/facts.ts';
import { createPainter, safeOutput } from '../../lib/report/index.ts';
import type { Facts } from '../../lib/resources/facts/facts.ts';
import { kubernetesHooks } from '../hooks.ts';

const { conventions, needsSupportedSystem } = kubernetesHooks;

export const factsHelp = formatHelp({
  usage: 'npx konverge facts [options]',
  description: `Show the facts that konverge gathers from each host before it runs a role.
Takes one round trip per host, takes no lock and changes nothing.`,
  options: {
    Options: { ...hostFlags, json: { ...hostFlags.json, about: 'print one JSON object per line, keyed by host name' } },
  },
  exitCodes: `  0 success   1 unexpected error   2 gathering facts failed on a host
  3 invalid input, no host was contacted   4 a host was unreachable`,
});

/** @throws BadInput that names the mistake and shows the correct use */
export function parseFactsFlags(args: readonly string[]): HostFlags {
  const { values, positionals } = parseArguments(args, hostFlags);
  const flags = readHostFlags({ values, positionals });
  refuseArguments(positionals, `use --limit '${positionals.join(',')}' to select hosts`);
  return flags;
}

/** Creates the `facts` command. `optional` lists groups that the inventory may omit. */
export const factsCommand =
  (optional: readonly string[] = []): Command =>
  async (args, file) => {
    const flags = parseFactsFlags(args);
    if (flags.help) return print(factsHelp);
    const inventory = await loadCliInventory({ ...flags, conventions, isIdentityOptional: true }, file, optional);
    const hosts = selectLimitedHosts(flags.limit, inventory);
    return gatherAndPrint(await collectCredentials(hosts, new Set(hosts.map(({ name }) => name)), flags), flags);
  };

type FactsResult = { readonly facts: Facts } | { readonly error: KonvergeError };

async function gatherAndPrint({ hosts, options }: HostCredentials<Host>, flags: HostFlags): Promise<number> {
  // Check mode takes no lock, which is safe because nothing is written.
  const pool = createHostPool(hosts, { check: true, connection: options, needsSupportedSystem });
  const limit = pLimit(flags.forks);
  const gather = (name: string): Promise<FactsResult> =>
    limit(() => pool.open(name)).catch((error: unknown) => ({ error: asKonvergeError(error) }));
  const results = hosts.map(({ name }) => ({ name, pending: gather(name) }));
  let exitCode = 0;
  try {
    for (const [index, { name, pending }] of results.entries()) {
      const result = await pending;
      if ('facts' in result) printFacts(name, result.facts, flags.json, index === 0);
      else {
        printFailure(result.error, flags.verbose);
        exitCode = Math.max(exitCode, isUnreachable(result.error, name) ? 4 : 2);
      }
    }
  } finally {
    await pool.close();
  }
  return exitCode;
}

function printFacts(host: string, facts: Facts, json: boolean, isFirst: boolean): void {
  const text = json
    ? `${printableJson(JSON.stringify({ [host]: facts }))}\n`
    : `${isFirst ? '' : '\n'}${formatFacts(host, facts, createPainter(process.stdout))}`;
  process.stdout.write(safeOutput(text));
}
