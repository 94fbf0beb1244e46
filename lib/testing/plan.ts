import { type OfflineRun, runOffline } from '../engine/offline.ts';
import type { HostView } from '../inventory/types.ts';
import type { Step } from '../play/role.ts';
import type { AnyResource, PriorChanges } from '../resources/contract.ts';
import type { Facts, OsFamily } from '../resources/facts/facts.ts';
import { fileSectionMarker } from '../resources/files/with-file.ts';
import { fakeFacts, host, requireHost } from './hosts.ts';

/** What a role would ensure, in order, and what it would tell the operator. */
export type Plan = Pick<OfflineRun, 'resources' | 'notes'>;

export interface PlanOptions {
  /** the inventory; default: one host */
  readonly hosts?: readonly HostView[];
  /** name of the host that the role is for; default: the first */
  readonly on?: string;
  /** default `debian` */
  readonly family?: OsFamily;
  /** where the host is no ordinary one of its family */
  readonly facts?: Partial<Facts>;
}

const alone = [host('host1', '192.0.2.11')];

/**
 * What a role would ensure on a host of which nothing is known but its facts: up to the first `read` or `on`, as only a real
 * host can answer these (see `world`). The same is done before every run. @throws BadInput, or what the role throws
 */
export async function planRole(
  step: Step,
  { hosts = alone, on = hosts[0]?.name ?? '', family, facts }: PlanOptions = {},
): Promise<Plan> {
  const self = requireHost(hosts, on);
  const known = fakeFacts(self, family, facts);
  const { resources, notes } = await runOffline(known, step.prepare(self, hosts), step.dir, self, hosts);
  return { resources, notes };
}

/** `file /etc/chrony.conf` */
const titleOf = ({ kind, id }: AnyResource): string => `${kind} ${id}`;

export const resourceTitles = ({ resources }: Pick<Plan, 'resources'>): readonly string[] => resources.map(titleOf);

/** The resource of this title. @throws when there is none */
export function findResource(plan: Pick<Plan, 'resources'>, title: string): AnyResource {
  const found = plan.resources.find((each) => titleOf(each) === title);
  if (found === undefined) throw new Error(`no ${title} in the plan: ${resourceTitles(plan).join(', ')}`);
  return found;
}

const nothingChanged: PriorChanges = { changed: () => false };

/** What a file, block or unit (`/etc/chrony.conf`) holds afterwards on a host that had none. @throws for what shows no text */
export function plannedContent(plan: Pick<Plan, 'resources'>, id: string): string {
  const resource = plan.resources.find((each) => each.id === id);
  if (resource === undefined) throw new Error(`no ${id} in the plan: ${resourceTitles(plan).join(', ')}`);
  const nothing = resource.kind === 'unit' ? `${fileSectionMarker}\nabsent\n` : 'absent\n';
  const text = resource.diff(resource.probe.parse(Buffer.from(nothing)), nothingChanged)[0]?.text?.after;
  if (text === undefined) throw new Error(`${id} shows no text`);
  return text;
}
