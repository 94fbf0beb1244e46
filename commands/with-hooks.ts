// The public forms of the functions of lib/ that take hooks.

import type { z } from 'zod';
import { fromAnsible as readWithConventions } from '../lib/ansible/from-ansible.ts';
import { type ReadCommand, runReadCommand as runReadCommandWithHooks } from '../lib/cli/commands.ts';
import type { PlaybookWithFlags } from '../lib/cli/custom-flags.ts';
import { main as mainWithHooks } from '../lib/cli/main.ts';
import { type RunResult, run as runWithHooks } from '../lib/cli/run.ts';
import type { RunOptions } from '../lib/cli/run-options.ts';
import type { InventoryDefinition, RoleVarsEntry, VarsSource } from '../lib/inventory/types.ts';
import type { Playbook } from '../lib/play/play.ts';
import { kubernetesHooks } from './hooks.ts';

/** Runs the playbook and sets the exit code if `meta` belongs to the entry file. Does nothing if the file is imported. */
export function main<G extends string, V>(
  meta: ImportMeta,
  book: Playbook<G, V> | PlaybookWithFlags<G, V>,
): Promise<void> {
  return mainWithHooks(meta, book, kubernetesHooks);
}

/**
 * Runs a playbook from a program, and returns its result, also if it fails. It prints nothing, reads no arguments, and
 * sets no exit code or signal handler.
 * @example
 * ```ts
 * const tools = tasks('tools', ({ ensure }) => ensure(pkg('git')));
 * const site = playbook('site', ({ all }) => [play('Install tools', all, [tools])]);
 * const { ok, changes } = await run(site, { inventory: 'hosts.ts', check: true });
 * if (ok) console.log(`${changes.length} resources would change`);
 * ```
 */
export function run<G extends string, V>(
  book: Playbook<G, V> | PlaybookWithFlags<G, V>,
  options: RunOptions,
): Promise<RunResult> {
  return runWithHooks(book, options, kubernetesHooks);
}

/** Runs a read-only command, which probes hosts without locking them and prints one result. */
export const runReadCommand = <S extends z.ZodObject, V>(meta: ImportMeta, command: ReadCommand<S, V>): Promise<void> =>
  runReadCommandWithHooks(meta, command, kubernetesHooks);

/**
 * Reads hosts, groups and vars from Ansible inventories: files, directories or scripts, with their `group_vars` and
 * `host_vars`. `groups` maps each playbook group to Ansible groups. They are read immediately, and no host is contacted.
 * @throws BadInput listing every problem with its file and line
 */
export function fromAnsible<V, const Group extends string, M = unknown>(
  file: string | URL | readonly (string | URL)[],
  {
    groups,
    vars,
    repository,
    playbook,
    roleVars,
    ansibleVersion,
  }: {
    readonly groups: { readonly [G in Group]: string | readonly string[] };
    readonly vars: VarsSource<V, M>;
    /**
     * The directory in which you run Ansible. With it, its ansible.cfg applies and all vars follow Ansible's rules.
     * Without it, paths start in the working directory, and hosts in none of the `groups` are ignored.
     */
    readonly repository?: string;
    /** With `repository`: the playbooks whose plays supply vars, through `vars`, `vars_files`, `remote_user` and `port`. */
    readonly playbook?: string | readonly string[];
    /** With `repository`: the vars of ported roles. `roleVars` of 'konverge/ansible' passes them to a step. */
    readonly roleVars?: readonly RoleVarsEntry[];
    /**
     * The version of ansible-core whose rules vars and templates follow, such as `'2.20'`. They changed in 2.19.
     * Without it, those of 2.17 apply.
     */
    readonly ansibleVersion?: string;
  },
): InventoryDefinition<Group, V, M> {
  return readWithConventions(
    file,
    { groups, vars, repository, playbook, roleVars, ansibleVersion },
    kubernetesHooks.conventions,
  );
}
