import pLimit from 'p-limit';
import { asKonvergeError, badInput, isUnreachable, type KonvergeError } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import { printableJson } from '../../core/terminal.ts';
import { createHostPool } from '../../engine/host-pool.ts';
import type { Host } from '../../inventory/types.ts';
import { formatFacts } from '../../report/facts.ts';
import { createPainter, formatFailure } from '../../report/index.ts';
import type { Facts } from '../../resources/facts/facts.ts';
import { parseArguments } from '../arguments.ts';
import { collectCredentials, type HostCredentials } from '../credentials.ts';
import { hostFlags, parseForks, refusePasswordArgument } from '../host-flags.ts';
import { loadCliInventory } from '../inventory.ts';
import { type Command, print, runAsProgram } from '../program.ts';
import { selectedHosts } from './selected-hosts.ts';

/** One screen: what an operator needs to type. */
export const factsHelp = `Usage: npx konverge facts [options]

What konverge knows of each host before a role begins; one round trip a host,
which takes no lock and changes nothing.

Selection
  -l, --limit PATTERN    only these hosts: 'workers:!wn02', 'cp*', 'workers[0]'
  -i, --inventory FILE   default: the project's hosts.ts
  -e, --var KEY=VALUE    a var, where the inventory would not be right without

How
  -f, --forks N          hosts asked at once (default 50)
  -k, --ask-pass         ask for the SSH password of hosts that have none
  -K, --ask-become-pass  ask for the sudo password; Enter: the same as -k
      --json             an object a line, its only key the host's name
  -v, --verbose          stacks of failures
  -h, --help

Exit codes
  0 all ok   1 unexpected   2 a host could not answer
  3 bad input, nothing was contacted   4 a host was unreachable
`;

/** @throws BadInput naming what is wrong, with what to type instead */
export function parseFactsFlags(args: readonly string[]) {
  const { values, positionals } = parseArguments(args, hostFlags);
  refusePasswordArgument(positionals, values);
  if (positionals.length > 0) {
    const fix = `type --limit '${positionals.join(',')}' to select hosts`;
    throw badInput(`unexpected argument '${positionals.join(' ')}'`, { fix });
  }
  const { limit, inventory, var: vars = [], json = false, verbose = false, help = false } = values;
  const asked = { askPass: values['ask-pass'] ?? false, askBecomePass: values['ask-become-pass'] ?? false };
  return { limit, inventory, vars, json, verbose, asked, help, forks: parseForks(values.forks) };
}

/**
 * Prints the facts of the hosts that the command line selects, in inventory order. `optional`: groups that an
 * inventory need not have. Sets the exit code.
 */
export const showFacts = (
  meta: ImportMeta,
  { optional = [] }: { readonly optional?: readonly string[] } = {},
): Promise<void> => runAsProgram(meta, factsCommand(optional));

/** What the program does with its arguments. */
export const factsCommand =
  (optional: readonly string[] = []): Command =>
  async (args, file) => {
    const flags = parseFactsFlags(args);
    if (flags.help) return print(factsHelp);
    const hosts = selectedHosts(flags.limit, await loadCliInventory(flags, file, optional));
    return facts(await collectCredentials(hosts, new Set(hosts.map(({ name }) => name)), flags.asked), flags);
  };

type Answer = { readonly facts: Facts } | { readonly error: KonvergeError };

async function facts(
  { hosts, options }: HostCredentials<Host>,
  flags: ReturnType<typeof parseFactsFlags>,
): Promise<number> {
  // As for a check: nothing is written, so nobody need be kept out.
  const fleet = createHostPool(hosts, { check: true, connection: options, onConnected: () => undefined });
  const atOnce = pLimit(flags.forks);
  const ask = ({ name }: Host): Promise<Answer> =>
    atOnce(() => fleet.open(name)).catch((thrown: unknown) => ({ error: asKonvergeError(thrown) }));
  let exitCode = 0;
  try {
    for (const [i, answer] of hosts.map((host) => [host.name, ask(host)] as const).entries()) {
      const [name, pending] = answer;
      const known = await pending;
      if ('facts' in known) show(name, known.facts, flags.json, i === 0);
      else {
        const { error } = known;
        process.stderr.write(
          `${formatFailure(error, { verbose: flags.verbose, paint: createPainter(process.stderr) })}\n`,
        );
        exitCode = Math.max(exitCode, isUnreachable(error, name) ? 4 : 2);
      }
    }
  } finally {
    await fleet.close();
  }
  return exitCode;
}

function show(host: string, known: Facts, json: boolean, isFirst: boolean): void {
  const text = formatFacts(host, known, createPainter(process.stdout));
  process.stdout.write(
    redact(json ? `${printableJson(JSON.stringify({ [host]: known }))}\n` : `${isFirst ? '' : '\n'}${text}`),
  );
}
