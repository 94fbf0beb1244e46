import type { execOnHosts as Exec } from './adhoc/exec.ts';
import type { showFacts as Show } from './adhoc/facts.ts';
import type { runReadCommand as LookAt } from './adhoc/read-command.ts';
import type { runBundleCommand as Bundles } from './bundle.ts';
import type { importKubespray as Import } from './import-kubespray.ts';
import type { initRepository as Init } from './init.ts';

export type { Drift } from './adhoc/drift.ts';
export type { ReadCommand, ReadContext, ReadResult } from './adhoc/read-command.ts';

// A playbook needs none of them: each is loaded by the program that calls it.

/**
 * One command on the hosts that the command line selects. Nothing of it takes a host's lock. `optional`: groups that an
 * inventory need not have. Sets the exit code.
 */
export const execOnHosts: typeof Exec = async (meta, options) =>
  (await import('./adhoc/exec.ts')).execOnHosts(meta, options);

/**
 * Prints the facts of the hosts that the command line selects, in inventory order. `optional`: groups that an
 * inventory need not have. Sets the exit code.
 */
export const showFacts: typeof Show = async (meta, options) =>
  (await import('./adhoc/facts.ts')).showFacts(meta, options);

/**
 * Says what an inventory of Kubespray is in our words, and writes it down with `--into`. `optional`: groups that an
 * inventory need not have. Sets the exit code.
 */
export const importKubespray: typeof Import = async (meta, options) =>
  (await import('./import-kubespray.ts')).importKubespray(meta, options);

/** A program that asks hosts, takes no lock, changes nothing, and prints one answer. Sets the exit code. */
export const runReadCommand: typeof LookAt = async (meta, look) =>
  (await import('./adhoc/read-command.ts')).runReadCommand(meta, look);

/** Makes and verifies bundles: docs/bundle.md. Sets the exit code. */
export const runBundleCommand: typeof Bundles = async (meta, options) =>
  (await import('./bundle.ts')).runBundleCommand(meta, options);

/** Begins a repository of the operator's own. Sets the exit code. */
export const initRepository: typeof Init = async (meta) => (await import('./init.ts')).initRepository(meta);
