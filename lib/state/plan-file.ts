import { accessSync, constants, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { badInput, errorMessage } from '../core/errors.ts';
import { maxStateMebibytes, readInputFile } from '../core/input-file.ts';
import { getOwn, omitUndefined } from '../core/objects.ts';
import { konvergeVersion } from '../core/package-version.ts';
import { redact } from '../core/secret.ts';
import { checkFormatVersion, describeVersionChange, formatVersions } from '../core/stored-format.ts';
import { printableJson } from '../core/terminal.ts';
import { decodeText, requireText } from '../core/text.ts';
import type { HostView } from '../inventory/types.ts';
import { listFormerVars } from '../migrations/former-defaults.ts';
import type { RunEvent } from '../report/events.ts';
import { formatHostList } from '../report/host-names.ts';
import { createSalt, fingerprint } from './fingerprint.ts';
import { type SelectionFlags, selectionSchema } from './selection.ts';

const changeSchema = z.object({ path: z.string(), from: z.string().optional(), to: z.string().optional() });

/** The planned changes of one resource. Secrets are already masked. */
const plannedSchema = z.object({
  host: z.string(),
  /** The target host, if the role acts on another host. */
  on: z.string().optional(),
  role: z.string(),
  kind: z.string(),
  id: z.string(),
  changes: z.array(changeSchema).readonly(),
});
export type PlannedChange = z.infer<typeof plannedSchema>;

const planSchema = z.object({
  konvergePlan: z.literal(1),
  /** The version that wrote the plan. Early releases did not record it. */
  konverge: z.string().optional(),
  playbook: z.string(),
  made: z.string(),
  selection: selectionSchema,
  salt: z.string(),
  /** The fingerprint of each host's vars. */
  vars: z.record(z.string(), z.string()),
  /** The fingerprint of each host's groups and of its vars without defaults. Releases up to 0.11.0 did not record it. */
  givenVars: z.record(z.string(), z.string()).optional(),
  changes: z.array(plannedSchema),
});
export type Plan = z.infer<typeof planSchema>;

/** Returns the vars that the user has set for a host, before any default is added. */
type GivenVars = (host: string) => unknown;

const fingerprintGiven = (salt: string, { name, groups }: HostView, givenVars: GivenVars): string =>
  fingerprint(salt, [groups, givenVars(name)]);

export interface PlanOrigin {
  readonly playbook: string;
  readonly selection: SelectionFlags;
  readonly hosts: readonly HostView[];
  readonly givenVars?: GivenVars | undefined;
}

/** Collects the changes that a `--check` run predicts. */
export function collectPlannedChanges(events: readonly RunEvent[]): readonly PlannedChange[] {
  return events.flatMap((event) => {
    if (event.type !== 'resource' || event.status !== 'would-change') return [];
    const { host, on, role, kind, id } = event;
    const changes = event.changes.map(({ path, from, to, isMeasured }) => ({
      path: redact(path),
      ...(isMeasured !== true && omitUndefined({ from: from && redact(from), to: to && redact(to) })),
    }));
    return [{ host, ...omitUndefined({ on }), role, kind, id: redact(id), changes }];
  });
}

/** Fails before the check, rather than after it, if the plan file cannot be written. @throws BadInput */
export function assertPlanWritable(path: string): void {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory() === true) throw new Error('it is a directory');
    accessSync(stats === undefined ? dirname(path) : path, constants.W_OK);
  } catch (cause) {
    throw unwritableError(path, cause);
  }
}

function unwritableError(path: string, cause: unknown): Error {
  return badInput(`--out ${path} cannot be written: ${errorMessage(cause)}`, {
    cause,
    fix: 'choose a file in a writable directory: --check --out plan.json',
  });
}

/** Writes the plan with mode 0600. @throws BadInput if it cannot be written */
export function writePlan(path: string, origin: PlanOrigin, changes: readonly PlannedChange[]): void {
  const salt = createSalt();
  const { playbook, selection, hosts, givenVars } = origin;
  const vars = Object.fromEntries(hosts.map((host) => [host.name, fingerprint(salt, host.vars)]));
  const plan: Plan = {
    konvergePlan: formatVersions.plan,
    konverge: konvergeVersion,
    playbook,
    made: new Date().toISOString(),
    selection,
    salt,
    vars,
    givenVars:
      givenVars && Object.fromEntries(hosts.map((host) => [host.name, fingerprintGiven(salt, host, givenVars)])),
    changes: [...changes],
  };
  try {
    writeFileSync(path, `${printableJson(JSON.stringify(plan, undefined, 2))}\n`, { mode: 0o600 });
  } catch (error) {
    throw unwritableError(path, error);
  }
}

/** @throws BadInput if the file is not a plan, has a newer format or belongs to another playbook */
export function readPlan(path: string, playbook: string): Plan {
  const { text, json } = readJson(path);
  const newer = checkFormatVersion('plan', `--plan ${path}`, text);
  if (newer !== undefined)
    throw badInput(newer.message, { fix: `${newer.fix}, or create a new plan: --check --out FILE` });
  const { data: plan } = planSchema.safeParse(json);
  if (plan === undefined)
    throw badInput(`--plan ${path} is not a valid plan file`, { fix: `create one: --check --out ${path}` });
  if (plan.playbook === playbook) return plan;
  throw badInput(`--plan ${path} was created for playbook '${plan.playbook}', not '${playbook}'`, {
    fix: `run npx konverge ${plan.playbook}, or create a plan with this playbook`,
  });
}

function readJson(path: string): { readonly text: string; readonly json: unknown } {
  const fix = 'create one with --check --out FILE';
  const bytes = readInputFile(path, maxStateMebibytes);
  if (!Buffer.isBuffer(bytes))
    throw badInput(`--plan ${path} ${bytes.problem}`, { fix: `${fix}; for fewer hosts, add --limit` });

  const text = requireText(`--plan ${path}`, decodeText(bytes));
  try {
    return { text, json: JSON.parse(text) };
  } catch (cause) {
    throw badInput(`--plan ${path} is not valid JSON`, { cause, fix });
  }
}

/** Other defaults do not count, because the changes that they cause are compared with the plan. */
function matchPlannedVars({ salt, ...plan }: Plan, givenVars: GivenVars | undefined): (host: HostView) => boolean {
  // There are thousands of former vars to try, so hosts with equal vars share the result.
  const matchesFormer = new Map<string, boolean>();

  return (host) => {
    const [planned, current] = [getOwn(plan.vars, host.name), fingerprint(salt, host.vars)];
    if (planned === current) return true;
    if (plan.givenVars === undefined) {
      return matchesFormer.getOrInsertComputed(`${planned} ${current}`, () =>
        listFormerVars(host.vars).some((vars) => fingerprint(salt, vars) === planned),
      );
    }
    return givenVars !== undefined && getOwn(plan.givenVars, host.name) === fingerprintGiven(salt, host, givenVars);
  };
}

/** @throws BadInput if the plan has hosts that the inventory lacks */
export function assertPlanHostsExist({ vars }: Plan, inventory: readonly Pick<HostView, 'name'>[]): void {
  const names = new Set(inventory.map(({ name }) => name));
  const missing = Object.keys(vars).filter((name) => !names.has(name));
  if (missing.length === 0) return;
  throw badInput(`the plan was created for ${formatHostList(missing)}, which this inventory does not have`, {
    fix: 'pass the same --inventory as for the plan, or create a new plan with --check --out FILE',
  });
}

/** @throws BadInput if the hosts, or the vars that the user has set for them, differ from those in the plan */
export function assertPlanVarsMatch(plan: Plan, hosts: readonly HostView[], givenVars?: GivenVars): void {
  const { vars, konverge } = plan;
  const hasPlannedVars = matchPlannedVars(plan, givenVars);
  const changed = hosts.filter((host) => !hasPlannedVars(host)).map((host) => host.name);
  const removed = Object.keys(vars).filter((name) => !hosts.some((host) => host.name === name));
  if (changed.length + removed.length === 0) return;
  const message = `the vars of ${[...changed, ...removed].join(', ')} have changed since the plan was created`;
  const versionChange = describeVersionChange('the plan', konverge);
  if (versionChange === undefined || plan.givenVars !== undefined) {
    throw badInput(message, {
      fix: 'pass the same -e and --inventory options as for the plan, or create a new plan with --check --out FILE',
    });
  }
  throw badInput(`${versionChange}: ${message} (they include defaults, which an update can change)`, {
    fix: 'create a new plan with this version: --check --out FILE',
  });
}
