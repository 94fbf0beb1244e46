import { inFaultScope } from '../core/faults.ts';
import { isSecret } from '../core/secret.ts';
import { type OfflineRun, runOffline } from '../engine/offline.ts';
import { resourceTitle } from '../engine/results.ts';
import type { HostView } from '../inventory/types.ts';
import type { Step } from '../play/role.ts';
import type { AnyResource, PriorChanges, Writer } from '../resources/contract.ts';
import type { Facts, OsFamily } from '../resources/facts/facts.ts';
import { contentToBuffer } from '../resources/files/atomic-write.ts';
import { queryOf } from '../resources/query.ts';
import { isRollbackMarker } from '../resources/rollback/with-rollback.ts';
import { FakeMachine } from './host-state.ts';
import { fakeFacts, host, requireHost } from './hosts.ts';
import { probeOutput } from './probe-output.ts';
import { takeProjectNotes } from './project-notes.ts';
import { applyTestSettings } from './project-settings.ts';

/** The resources that a role declares, in order, with its notes and those of the project. */
export type Plan = Pick<OfflineRun, 'resources' | 'notes'>;

export interface PlanOptions {
  /** The inventory. Default: one host. */
  readonly hosts?: readonly HostView[];
  /** The name of the host to run the role for. Default: the first. */
  readonly on?: string;
  /** Default: `debian`. */
  readonly family?: OsFamily;
  /** Overrides for the typical facts of the family. */
  readonly facts?: Partial<Facts>;
}

/** The OS family that each plan was made for. A package repository has a definition for each. */
const families = new WeakMap<Plan['resources'], OsFamily>();

/** The plans of roles that reached a call that needs a real host. */
const partialPlans = new WeakSet<Plan['resources']>();

const defaultInventory = [host('host1', '192.0.2.11')];

/**
 * Runs a role offline, as konverge does before every run, and returns what it declares up to its first `read` or `on`.
 * Use `fakeHosts` to test beyond that point. @throws BadInput, or the error that the role throws
 */
export async function planRole(
  step: Step,
  { hosts = defaultInventory, on = hosts[0]?.name ?? '', family, facts }: PlanOptions = {},
): Promise<Plan> {
  applyTestSettings();
  const target = requireHost(hosts, on);
  const hostFacts = fakeFacts(target, family, facts);
  const {
    resources: ensured,
    notes,
    isPartial,
  } = await inFaultScope({ host: on }, () =>
    runOffline(hostFacts, step.prepare(target, hosts), step.dir, target, hosts),
  );

  const resources = ensured.filter((resource) => !isRollbackMarker(resource));
  families.set(resources, hostFacts.os.family);
  if (isPartial) partialPlans.add(resources);
  return { resources, notes: [...notes, ...takeProjectNotes()] };
}

/** Returns titles such as `file /etc/chrony.conf`. */
export const resourceTitles = ({ resources }: Pick<Plan, 'resources'>): readonly string[] =>
  resources.map(resourceTitle);

function notPlanned(plan: Pick<Plan, 'resources'>, name: string): Error {
  const limit = "; the plan ends at the role's first read, on or factsOfAll, so use fakeHosts for the rest";
  return new Error(
    `no ${name} in the plan: ${resourceTitles(plan).join(', ')}${partialPlans.has(plan.resources) ? limit : ''}`,
  );
}

/** Returns the resource with this title. @throws if there is none */
export function findResource(plan: Pick<Plan, 'resources'>, title: string): AnyResource {
  const resource = plan.resources.find((candidate) => resourceTitle(candidate) === title);
  if (resource === undefined) throw notPlanned(plan, title);
  return resource;
}

/**
 * Returns the text that a resource would write on a host that lacks its file. `id` is the resource's id or title, or the
 * file's path. Of a resource with several files, the id selects the first. @throws if there is no such text
 */
export function plannedContent(plan: Pick<Plan, 'resources'>, id: string): string {
  const isNamed = (resource: AnyResource): boolean => resource.id === id || resourceTitle(resource) === id;
  const named = plan.resources.filter(isNamed);
  const candidates = named.length > 0 ? named : plan.resources.filter(({ evidence }) => evidence?.paths.includes(id));
  if (candidates.length === 0) throw notPlanned(plan, id);
  const [text] = candidates.flatMap((resource) =>
    contentsOf(resource, families.get(plan.resources), isNamed(resource) ? undefined : id),
  );
  if (text === undefined) throw new Error(`${id} has no text content`);
  return text;
}

const nothingChanged: PriorChanges = { changed: () => false };

/** Returns the texts that a resource writes on a bare host, or only that for `path`. */
function contentsOf(resource: AnyResource, family: OsFamily = 'debian', path?: string): readonly string[] {
  const query = queryOf(resource.probe.script);
  if (query?.kind === 'parts') {
    const parts = query.parts.filter(({ evidence }) => path === undefined || evidence?.paths.includes(path));
    return parts.flatMap((part) => contentsOf(part, family));
  }
  if (resource.kind === 'hostname' || resource.kind === 'timezone') return [`${resource.id}\n`];
  const output = probeOutput(new FakeMachine({ family }), resource.probe.script, resource) ?? 'absent\n';
  const state = resource.probe.parse(Buffer.from(output));
  const texts = resource.diff(state, nothingChanged).flatMap(({ text }) => text?.after ?? []);
  return texts.length === 0 && resource.kind === 'file' ? hiddenContent(resource, state) : texts;
}

/** A secret or large content has no diff. A file's apply hands it to the writer before it first waits. */
function hiddenContent(resource: AnyResource, state: unknown): readonly string[] {
  const texts: string[] = [];
  const neverFinishes = new Promise<never>(() => undefined);
  const writer: Writer = {
    host: 'plan',
    run(_script, { stdin } = {}) {
      if (typeof stdin === 'string' || isSecret<string>(stdin)) texts.push(contentToBuffer(stdin).toString());
      return neverFinishes;
    },
    upload: () => neverFinishes,
  };
  void resource.apply(writer, state, nothingChanged);
  return texts;
}
