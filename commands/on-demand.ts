// The entry points of the commands in this directory. Each loads its code on demand and sets the exit code.

import { runLazily } from '../lib/cli/commands.ts';
import type { BundleOptions } from './bundle/command.ts';
import type { InitOptions } from './init/cluster-files.ts';
import type { LockOptions } from './lock/command.ts';

export interface InventoryOptions {
  /** Groups that the inventory may omit. */
  readonly optional?: readonly string[];
}

/** Runs one command on the selected hosts without locking them. */
export const execOnHosts = (meta: ImportMeta, { optional }: InventoryOptions = {}): Promise<void> =>
  runLazily(meta, async () => (await import('./exec/command.ts')).execCommand(optional));

/** Prints the facts of the selected hosts in inventory order. */
export const showFacts = (meta: ImportMeta, { optional }: InventoryOptions = {}): Promise<void> =>
  runLazily(meta, async () => (await import('./facts/command.ts')).factsCommand(optional));

/** Creates a new project from the starter files. Without `options`, the flags that describe a cluster are not validated against its vars. */
export const initRepository = (meta: ImportMeta, options: InitOptions = {}): Promise<void> =>
  runLazily(meta, async () => (await import('./init/command.ts')).createInitCommand(options));

/** Converts a Kubespray inventory; `--into` writes the result. */
export const importKubespray = (meta: ImportMeta, { optional }: InventoryOptions = {}): Promise<void> =>
  runLazily(meta, async () => (await import('./import-kubespray/command.ts')).importCommand(optional));

/** Creates or verifies an offline bundle. See docs/operations/air-gapped.md. */
export const runBundleCommand = <G extends string, V>(meta: ImportMeta, options: BundleOptions<G, V>): Promise<void> =>
  runLazily(meta, async () => (await import('./bundle/command.ts')).bundleCommand(options));

/** Writes or checks the lock file. See docs/operations/lock-file.md. */
export const runLockCommand = <G extends string, V>(meta: ImportMeta, options: LockOptions<G, V>): Promise<void> =>
  runLazily(meta, async () => (await import('./lock/command.ts')).lockCommand(options));

/** Lists the catalogue, or finds newer patch releases. It takes the options of `lock`. See docs/operations/patch-releases.md. */
export const runReleasesCommand = <G extends string, V>(meta: ImportMeta, options: LockOptions<G, V>): Promise<void> =>
  runLazily(meta, async () => (await import('./releases/command.ts')).releasesCommand(options));

/** Writes the scaffold of a role's port. See docs/migrating/ansible.md. */
export const scaffoldRole = (meta: ImportMeta): Promise<void> =>
  runLazily(meta, async () => (await import('./scaffold-role/command.ts')).scaffoldCommand);
