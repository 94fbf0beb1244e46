import { type OfflineRun, runOffline } from '../engine/offline.ts';
import { resourceTitle } from '../engine/results.ts';
import type { HostView } from '../inventory/types.ts';
import type { Step } from '../play/role.ts';
import type { AnyResource, PriorChanges } from '../resources/contract.ts';
import type { Facts, OsFamily } from '../resources/facts/facts.ts';
import { fileSectionMarker } from '../resources/files/with-file.ts';
import { fakeFacts, host, requireHost } from './hosts.ts';

/** The resources that a role declares, in order, and its notes. */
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

const defaultInventory = [host('host1', '192.0.2.11')];

/**
 * Runs a role offline, as konverge does before every run, and returns what it declares up to its first `read` or `on`.
 * Use `fakeHosts` to test beyond that point. @throws BadInput, or the error that the role throws
 */
export async function planRole(
  step: Step,
  { hosts = defaultInventory, on = hosts[0]?.name ?? '', family, facts }: PlanOptions = {},
): Promise<Plan> {
  const target = requireHost(hosts, on);
  const hostFacts = fakeFacts(target, family, facts);
  const { resources, notes } = await runOffline(hostFacts, step.prepare(target, hosts), step.dir, target, hosts);
  return { resources, notes };
}

/** Returns titles such as `file /etc/chrony.conf`. */
export const resourceTitles = ({ resources }: Pick<Plan, 'resources'>): readonly string[] =>
  resources.map(resourceTitle);

/** Returns the resource with this title. @throws if there is none */
export function findResource(plan: Pick<Plan, 'resources'>, title: string): AnyResource {
  const resource = plan.resources.find((candidate) => resourceTitle(candidate) === title);
  if (resource === undefined) throw new Error(`no ${title} in the plan: ${resourceTitles(plan).join(', ')}`);
  return resource;
}

const nothingChanged: PriorChanges = { changed: () => false };

/** Returns the text that a file, block or unit would write on a host that lacks it. @throws if it has no text */
export function plannedContent(plan: Pick<Plan, 'resources'>, id: string): string {
  const resource = plan.resources.find((candidate) => candidate.id === id);
  if (resource === undefined) throw new Error(`no ${id} in the plan: ${resourceTitles(plan).join(', ')}`);
  const absentOutput = resource.kind === 'unit' ? `${fileSectionMarker}\nabsent\n` : 'absent\n';
  const text = resource.diff(resource.probe.parse(Buffer.from(absentOutput)), nothingChanged)[0]?.text?.after;
  if (text === undefined) throw new Error(`${id} has no text content`);
  return text;
}
