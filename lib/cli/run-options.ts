// The options of `run()`. Most are the flags of the same names, so the same code validates both.

import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { badInput } from '../core/errors.ts';
import { isObject } from '../core/objects.ts';
import { isSecret } from '../core/secret.ts';
import type { InventoryDefinition } from '../inventory/types.ts';
import type { PlaybookEvent } from '../report/json.ts';
import type { FlagSpecs } from './arguments.ts';
import { type Flags, parseFlags } from './flags.ts';

export interface RunOptions {
  /** The result of `defineInventory`, or what `--inventory` accepts: the path of a hosts.ts or of its folder. */
  readonly inventory: InventoryDefinition<never> | string | URL;
  /** For the result of `defineInventory`: the folder with its vars files and lock file. Default: the working directory. */
  readonly project?: string | undefined;
  /** Reports the changes without making them. */
  readonly check?: boolean | undefined;
  readonly diff?: boolean | undefined;
  /** With `check`: makes the result's exit code 5 if there are changes. */
  readonly exitCode?: boolean | undefined;
  /** Checks types, vars, roles and templates, and contacts no host. */
  readonly validate?: boolean | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly skipTags?: readonly string[] | undefined;
  readonly startAt?: string | undefined;
  /** A host pattern, such as `workers:!wn02`. */
  readonly limit?: string | undefined;
  /** Overrides vars, like `-e`. */
  readonly vars?: Readonly<Record<string, unknown>> | undefined;
  readonly forks?: number | undefined;
  readonly resume?: boolean | undefined;
  /** With `check`: the file to save the plan in. */
  readonly out?: string | undefined;
  /** The file of a plan to apply. */
  readonly plan?: string | undefined;
  /** Overrides the project's setting. */
  readonly strict?: boolean | undefined;
  readonly report?: string | undefined;
  readonly junit?: string | undefined;
  readonly log?: string | undefined;
  /** The playbook's own flags, such as `{ 'whole-cluster': true, yes: 'production' }` for `reset`. */
  readonly flags?: Readonly<Record<string, string | number | boolean>> | undefined;
  /** Stops the run. Each host finishes its current resource first, for up to `graceSeconds`. */
  readonly signal?: AbortSignal | undefined;
  /** The time after `signal` at which commands that still run are killed. Default: 10. */
  readonly graceSeconds?: number | undefined;
  /**
   * Receives the events that `--json` would print, and messages. If it throws or its promise rejects, the run stops and
   * rejects with that error. `run` waits for these promises before it returns.
   */
  readonly onEvent?: ((event: PlaybookEvent) => unknown) | undefined;
}

export type FlagOptions = Omit<RunOptions, 'signal' | 'graceSeconds' | 'onEvent'>;

/** @throws BadInput, also for an unknown option: a misspelled `check` must not change hosts */
export function toFlags(
  { inventory, project = '.', vars, strict, flags, ...options }: FlagOptions,
  specs: FlagSpecs,
): Flags {
  if (typeof inventory !== 'string' && !isObject(inventory))
    throw badInput('run needs an inventory', {
      fix: "pass { inventory: 'hosts.ts' }, or the result of defineInventory",
    });
  if (hasSecret(vars))
    throw badInput('the option vars contains a secret', { fix: "set it in the inventory, in a host's vars" });
  const values = {
    ...Object.fromEntries(Object.entries(options).map(([name, value]) => [toFlagName(name), value])),
    ...flags,
    ...(strict !== undefined && { [strict ? 'strict' : 'no-strict']: true }),
    var: vars && JSON.stringify(vars),
    json: true,
  };
  const parsed = parseFlags(
    Object.entries(values).flatMap(([name, value]) => toArguments(name, value)),
    specs,
  );
  if (typeof inventory === 'string') return { ...parsed, inventory: resolve(inventory) };
  if (inventory instanceof URL) return { ...parsed, inventory: fileURLToPath(inventory) };
  return { ...parsed, given: { definition: inventory, file: join(resolve(project), 'hosts.ts') } };
}

const toFlagName = (option: string): string => option.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

function toArguments(
  name: string,
  value: string | number | boolean | readonly string[] | undefined,
): readonly string[] {
  if (value === undefined || value === false) return [];
  if (value === true) return [`--${name}`];
  // An empty list of `tags` is refused instead, because it would select every role.
  return name === 'skip-tags' && String(value) === '' ? [] : [`--${name}=${String(value)}`];
}

const hasSecret = (value: unknown): boolean =>
  isSecret(value) || (isObject(value) && Object.values(value).some(hasSecret));
