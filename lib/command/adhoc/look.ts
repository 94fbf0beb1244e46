import pLimit from 'p-limit';
import type { z } from 'zod';
import { ask } from '../../engine/answers.ts';
import { fleetOf } from '../../engine/fleet.ts';
import type { HostView, Inventory } from '../../inventory/types.ts';
import type { Probe } from '../../resources/contract.ts';
import { redact } from '../../secret.ts';
import { askForAccess } from '../access.ts';
import { parseArguments } from '../arguments.ts';
import { hostFlags, parseForks, refuseTypedPassword } from '../host-flags.ts';
import { ownLines, parsedFlags, specsOf } from '../own-flags.ts';
import { type Command, print, runAsProgram, typedAs } from '../program.ts';
import { inventoryFor } from '../select.ts';
import { type Drift, driftOf } from './drift.ts';
import { selectedHosts } from './selected-hosts.ts';

/** What a look at the hosts may use. */
export interface Eyes<V> {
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

export interface Look<S extends z.ZodObject, V> {
  /** what it is for, a line or two */
  readonly about: string;
  readonly flags: S;
  /** groups that an inventory need not have */
  readonly optional?: readonly string[];
  readonly exitCodes: string;
  readonly look: (eyes: Eyes<V>, given: z.output<S>) => Promise<Answer>;
}

export interface Answer {
  readonly text: string;
  readonly exitCode: number;
}

/** A program that asks hosts, takes no lock, changes nothing, and prints one answer. Sets the exit code. */
export const lookAtHosts = <S extends z.ZodObject, V>(meta: ImportMeta, look: Look<S, V>): Promise<void> =>
  runAsProgram(meta, lookCommand(look));

/** What the program does with its arguments. */
export const lookCommand =
  <S extends z.ZodObject, V>({ about, flags, optional, exitCodes, look }: Look<S, V>): Command =>
  async (args, program) => {
    const own = specsOf(flags);
    const { values, positionals } = parseArguments(args, { ...hostFlags, ...own });
    refuseTypedPassword(positionals, values);
    const usage = `Usage: ${typedAs(program)} [options]`;
    if (values.help) return print(`${usage}\n\n${about}\n\n${ownLines(own)}${hostLines}\nExit codes\n${exitCodes}\n`);
    const given = parsedFlags(flags, values);
    const inventory = await inventoryFor<string, V>(
      { inventory: values.inventory, vars: values.var ?? [] },
      program,
      optional,
    );
    const hosts = selectedHosts(values.limit, inventory);
    const staying = inventory.hosts.filter(({ state }) => state !== 'leaving');
    const asked = { pass: values['ask-pass'] ?? false, becomePass: values['ask-become-pass'] ?? false };
    const access = await askForAccess(inventory.hosts, new Set(hosts.map(({ name }) => name)), asked);
    // As for a check: nothing is written, so nobody need be kept out.
    const fleet = fleetOf(access.hosts, { check: true, connection: access.options, connected: () => undefined });
    const atOnce = pLimit(parseForks(values.forks));
    try {
      const { text, exitCode } = await look(
        {
          inventory: staying,
          hosts: staying.filter(({ name }) => hosts.some((host) => host.name === name)),
          groups: inventory.groups,
          folder: inventory.folder,
          json: values.json ?? false,
          read: (host, probe) => atOnce(async () => ask((await fleet.open(host)).session, probe)),
          check: (playbook) => driftOf(program, playbook, sameInventory(values)),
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
