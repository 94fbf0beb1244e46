import { accessSync, constants, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { badInput } from '../core/errors.ts';
import { getOwn } from '../core/objects.ts';
import { konvergeVersion } from '../core/package-version.ts';
import { checkFormatVersion, describeVersionChange, formatVersions } from '../core/stored-format.ts';
import { printableJson } from '../core/terminal.ts';
import type { HostView } from '../inventory/types.ts';
import type { RunEvent } from '../report/events.ts';
import { fingerprint, newSalt } from './fingerprint.ts';
import { type SelectionFlags, selectionSchema } from './selection.ts';

const changeSchema = z.object({ path: z.string(), from: z.string().optional(), to: z.string().optional() });

/** One resource that is to change, and how. What was a secret is masked already. */
const plannedSchema = z.object({
  host: z.string(),
  /** the host it happens on, where the role reaches another one */
  on: z.string().optional(),
  role: z.string(),
  kind: z.string(),
  id: z.string(),
  changes: z.array(changeSchema).readonly(),
});
export type PlannedChange = z.infer<typeof plannedSchema>;

const planSchema = z.object({
  konvergePlan: z.literal(1),
  /** the version that wrote it; 0.1.0 did not record one */
  konverge: z.string().optional(),
  playbook: z.string(),
  made: z.string(),
  selection: selectionSchema,
  salt: z.string(),
  /** host → fingerprint of its vars */
  vars: z.record(z.string(), z.string()),
  changes: z.array(plannedSchema),
});
export type Plan = z.infer<typeof planSchema>;

export interface PlanOrigin {
  readonly playbook: string;
  readonly selection: SelectionFlags;
  readonly hosts: readonly HostView[];
}

/** Gathers what a `--check` says would change. */
export function collectPlannedChanges(events: readonly RunEvent[]): readonly PlannedChange[] {
  return events.flatMap((event) => {
    if (event.type !== 'resource' || event.status !== 'would-change') return [];
    const { host, on, role, kind, id } = event;
    const changes = event.changes.map(({ path, from, to }) => ({
      path,
      ...(from === undefined ? {} : { from }),
      ...(to === undefined ? {} : { to }),
    }));
    return [{ host, ...(on === undefined ? {} : { on }), role, kind, id, changes }];
  });
}

/** Nobody wants to learn after the check that its plan cannot be kept. @throws BadInput */
export function assertPlanWritable(path: string): void {
  try {
    const known = statSync(path, { throwIfNoEntry: false });
    if (known?.isDirectory() === true) throw new Error('it is a directory');
    accessSync(known === undefined ? dirname(path) : path, constants.W_OK);
  } catch (cause) {
    throw unwritable(path, cause);
  }
}

function unwritable(path: string, cause: unknown): Error {
  const why = cause instanceof Error ? cause.message : String(cause);
  return badInput(`--out ${path} cannot be written: ${why}`, {
    cause,
    fix: 'name a file in a folder that you may write to: --check --out plan.json',
  });
}

/** Writes the plan, for its owner alone (0600). @throws BadInput when it cannot be written */
export function writePlan(path: string, origin: PlanOrigin, changes: readonly PlannedChange[]): void {
  const salt = newSalt();
  const { playbook, selection, hosts } = origin;
  const vars = Object.fromEntries(hosts.map((host) => [host.name, fingerprint(salt, host.vars)]));
  const plan: Plan = {
    konvergePlan: formatVersions.plan,
    konverge: konvergeVersion,
    playbook,
    made: new Date().toISOString(),
    selection,
    salt,
    vars,
    changes: [...changes],
  };
  try {
    writeFileSync(path, `${printableJson(JSON.stringify(plan, undefined, 2))}\n`, { mode: 0o600 });
  } catch (error) {
    throw unwritable(path, error);
  }
}

/** @throws BadInput when it is not a plan, has a newer format, or is for another playbook */
export function readPlan(path: string, playbook: string): Plan {
  const { text, json } = parse(path);
  const newer = checkFormatVersion('plan', `--plan ${path}`, text);
  if (newer !== undefined)
    throw badInput(newer.message, { fix: `${newer.fix}, or make a new plan: --check --out FILE` });
  const plan = planSchema.safeParse(json);
  if (!plan.success) {
    throw badInput(`--plan ${path} is no plan that this version can read`, { fix: `make one: --check --out ${path}` });
  }
  if (plan.data.playbook !== playbook) {
    throw badInput(`--plan ${path} was made for the playbook '${plan.data.playbook}', this is '${playbook}'`, {
      fix: `run npx konverge ${plan.data.playbook}, or make a plan with this one`,
    });
  }
  return plan.data;
}

function parse(path: string): { readonly text: string; readonly json: unknown } {
  try {
    const text = readFileSync(path, 'utf8');
    return { text, json: JSON.parse(text) };
  } catch (error) {
    const why = error instanceof SyntaxError ? 'is no JSON' : 'cannot be read';
    throw badInput(`--plan ${path} ${why}`, { cause: error, fix: 'make one with --check --out FILE' });
  }
}

/** The plan speaks of these hosts with these vars. @throws BadInput naming the hosts */
export function assertPlanVarsMatch({ salt, vars, konverge }: Plan, hosts: readonly HostView[]): void {
  const other = hosts
    .filter((host) => getOwn(vars, host.name) !== fingerprint(salt, host.vars))
    .map((host) => host.name);
  const gone = Object.keys(vars).filter((name) => !hosts.some((host) => host.name === name));
  if (other.length + gone.length === 0) return;
  const message = `the vars of ${[...other, ...gone].join(', ')} are not those that the plan was made with`;
  const updated = describeVersionChange('the plan', konverge);
  if (updated === undefined) {
    throw badInput(message, { fix: 'give the same -e as then, or make a new plan with --check --out FILE' });
  }
  throw badInput(`${updated}: ${message} (they include defaults, which an update can change)`, {
    fix: 'make a new plan with this version: --check --out FILE',
  });
}
