import pLimit from 'p-limit';
import type { z } from 'zod';
import { redact } from '../../core/secret.ts';
import { createHostPool } from '../../engine/host-pool.ts';
import { runProbe } from '../../engine/results.ts';
import type { HostView, Inventory } from '../../inventory/types.ts';
import type { Probe } from '../../resources/contract.ts';
import { parseArguments } from '../arguments.ts';
import { collectCredentials } from '../credentials.ts';
import { ownLines, parseCustomFlags, toFlagSpecs } from '../custom-flags.ts';
import { hostFlags, parseForks, refusePasswordArgument } from '../host-flags.ts';
import { loadCliInventory } from '../inventory.ts';
import { type Command, formatInvocation, print, runAsProgram } from '../program.ts';
import { type Drift, measureDrift } from './drift.ts';
import { selectedHosts } from './selected-hosts.ts';

/** What a look at the hosts may use. */
export interface ReadContext<V> {
  /** every host of the inventory but those that are leaving */
  readonly inventory: readonly HostView<V>[];
  /** those that were selected */
  readonly hosts: readonly HostView<V>[];
  readonly groups: Inventory<string, V>['groups'];
  /** where the inventory lies */
  readonly folder: string;
  /** `--json` was typed */
  readonly json: boolean;
  /** One round trip. @throws KonvergeError: also when the host cannot be reached */
  read<State>(host: string, probe: Probe<State>): Promise<State>;
  /** What `--check` of the playbook beside this program would change. */
  check(playbook: string): Promise<Drift>;
}

export interface ReadCommand<S extends z.ZodObject, V> {
  /** what it is for, a line or two */
  readonly about: string;
  readonly flags: S;
  /** groups that an inventory need not have */
  readonly optional?: readonly string[];
  readonly exitCodes: string;
  readonly look: (eyes: ReadContext<V>, given: z.output<S>) => Promise<ReadResult>;
}

export interface ReadResult {
  readonly text: string;
  readonly exitCode: number;
}

/** A program that asks hosts, takes no lock, changes nothing, and prints one answer. Sets the exit code. */
export const runReadCommand = <S extends z.ZodObject, V>(meta: ImportMeta, look: ReadCommand<S, V>): Promise<void> =>
  runAsProgram(meta, createReadCommand(look));

/** What the program does with its arguments. */
export const createReadCommand =
  <S extends z.ZodObject, V>({ about, flags, optional, exitCodes, look }: ReadCommand<S, V>): Command =>
  async (args, program) => {
    const own = toFlagSpecs(flags);
    const { values, positionals } = parseArguments(args, { ...hostFlags, ...own });
    refusePasswordArgument(positionals, values);
    const usage = `Usage: ${formatInvocation(program)} [options]`;
    if (values.help) return print(`${usage}\n\n${about}\n\n${ownLines(own)}${hostLines}\nExit codes\n${exitCodes}\n`);
    const given = parseCustomFlags(flags, values);
    const inventory = await loadCliInventory<string, V>(
      { inventory: values.inventory, vars: values.var ?? [] },
      program,
      optional,
    );
    const hosts = selectedHosts(values.limit, inventory);
    const staying = inventory.hosts.filter(({ state }) => state !== 'leaving');
    const asked = { askPass: values['ask-pass'] ?? false, askBecomePass: values['ask-become-pass'] ?? false };
    const access = await collectCredentials(inventory.hosts, new Set(hosts.map(({ name }) => name)), asked);
    // As for a check: nothing is written, so nobody need be kept out.
    const fleet = createHostPool(access.hosts, {
      check: true,
      connection: access.options,
      onConnected: () => undefined,
    });
    const atOnce = pLimit(parseForks(values.forks));
    try {
      const { text, exitCode } = await look(
        {
          inventory: staying,
          hosts: staying.filter(({ name }) => hosts.some((host) => host.name === name)),
          groups: inventory.groups,
          folder: inventory.folder,
          json: values.json ?? false,
          read: (host, probe) => atOnce(async () => runProbe((await fleet.open(host)).session, probe)),
          check: (playbook) => measureDrift(program, playbook, sameInventory(values)),
        },
        given,
      );
      print(redact(text));
      return exitCode;
    } finally {
      await fleet.close();
    }
  };

/** What another program needs to see the same inventory. */
const sameInventory = (typed: { readonly inventory?: string; readonly var?: readonly string[] }): readonly string[] => [
  ...(typed.inventory === undefined ? [] : ['-i', typed.inventory]),
  ...(typed.var ?? []).flatMap((each) => ['-e', each]),
];

const hostLines = `  -l, --limit PATTERN    only these hosts
  -i, --inventory FILE   default: the project's hosts.ts
  -e, --var KEY=VALUE    a var for this once
  -f, --forks N          hosts asked at once (default 50)
  -k, --ask-pass         ask for the SSH password of hosts that have none
  -K, --ask-become-pass  ask for the sudo password; Enter: the same as -k
      --json             for programs
  -v, --verbose          stacks of failures
  -h, --help
`;
