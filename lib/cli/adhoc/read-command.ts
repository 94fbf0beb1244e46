import pLimit from 'p-limit';
import type { z } from 'zod';
import { redact } from '../../core/secret.ts';
import { createBatchedReader } from '../../engine/batched-reader.ts';
import { createHostPool } from '../../engine/host-pool.ts';
import { withoutLeavingHosts } from '../../inventory/index.ts';
import type { HostView, Inventory } from '../../inventory/types.ts';
import type { Probe } from '../../resources/contract.ts';
import { parseArguments } from '../arguments.ts';
import { collectCredentials } from '../credentials.ts';
import { parseCustomFlags, toFlagSpecs } from '../custom-flags.ts';
import { formatHelp } from '../help.ts';
import { type Hooks, noHooks } from '../hooks.ts';
import { type HostFlags, hostFlags, readHostFlags } from '../host-flags.ts';
import { loadCliInventory, selectLimitedHosts } from '../inventory.ts';
import { type Command, formatInvocation, print } from '../program.ts';
import { type Drift, measureDrift } from './drift.ts';

/** The inventory and host access that a read-only command receives. */
export interface ReadContext<V> {
  /** All hosts except those that are leaving. */
  readonly inventory: readonly HostView<V>[];
  /** The hosts of `inventory` that `--limit` selects. */
  readonly hosts: readonly HostView<V>[];
  readonly groups: Inventory<string, V>['groups'];
  /** The directory of the inventory file. */
  readonly folder: string;
  /** Whether `--json` is set. */
  readonly json: boolean;
  /** Runs a probe. Concurrent reads of a host share a round trip. @throws KonvergeError if it fails or the host is unreachable */
  read<State>(host: string, probe: Probe<State>): Promise<State>;
  /** Runs a sibling playbook with `--check` and returns what it would change. */
  check(playbook: string): Promise<Drift>;
}

/** A command that probes hosts without locking or changing them, such as `status`. */
export interface ReadCommand<S extends z.ZodObject, V> {
  /** The description in `--help`, one or two lines. */
  readonly about: string;
  readonly flags: S;
  /** Groups that the inventory may omit. */
  readonly optional?: readonly string[];
  /** Indented lines for the "Exit codes" section of `--help`. */
  readonly exitCodes: string;
  /** Runs the command and returns its output. */
  readonly look: (context: ReadContext<V>, options: z.output<S>) => Promise<ReadResult>;
}

export interface ReadResult {
  readonly text: string;
  readonly exitCode: number;
}

/** Adds argument parsing, inventory loading and connection handling to a read-only command. */
export const createReadCommand =
  <S extends z.ZodObject, V>(
    { about, flags: schema, optional, exitCodes, look: run }: ReadCommand<S, V>,
    { conventions, checkInventory, needsSupportedSystem }: Hooks = noHooks,
  ): Command =>
  async (args, program) => {
    const customFlags = toFlagSpecs(schema);
    const { values, positionals } = parseArguments(args, { ...hostFlags, ...customFlags });
    const flags = readHostFlags({ values, positionals });
    if (flags.help) {
      const usage = `${formatInvocation(program)} [options]`;
      const options = { Options: customFlags, 'General options': hostFlags };
      return print(formatHelp({ usage, description: about, options, exitCodes }));
    }
    const options = parseCustomFlags(schema, values);
    const inventory = await loadCliInventory<string, V>({ ...flags, conventions }, program, optional);
    checkInventory?.(inventory, program);
    const selected = new Set(selectLimitedHosts(flags.limit, inventory).map(({ name }) => name));
    const activeHosts = withoutLeavingHosts(inventory.hosts);
    const { hosts, options: connection } = await collectCredentials(inventory.hosts, selected, flags);
    // Check mode takes no lock, which is safe because nothing is written.
    const pool = createHostPool(hosts, { check: true, connection, needsSupportedSystem });
    const context: ReadContext<V> = {
      inventory: activeHosts,
      hosts: activeHosts.filter(({ name }) => selected.has(name)),
      groups: inventory.groups,
      folder: inventory.folder,
      json: flags.json,
      read: createBatchedReader(async (host) => (await pool.open(host)).session, pLimit(flags.forks)),
      check: (playbook) => measureDrift(program, playbook, toInventoryArguments(flags)),
    };
    try {
      const { text, exitCode } = await run(context, options);
      print(redact(text));
      return exitCode;
    } finally {
      await pool.close();
    }
  };

/** Returns the arguments that make a child process load the same inventory. */
const toInventoryArguments = ({ inventory, vars }: HostFlags): readonly string[] => [
  ...(inventory === undefined ? [] : ['-i', inventory]),
  ...vars.flatMap((override) => ['-e', override]),
];
