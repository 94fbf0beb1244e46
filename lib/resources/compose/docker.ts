// What differs in a project of Docker Compose. Its dry run decides. Pure.

import { getAtPath } from '../../core/objects.ts';
import type { Change } from '../contract.ts';
import type { Configuration, Service } from './configuration.ts';
import { type Container, isUp } from './containers.ts';
import { type Assessment, changesFor, namesOf, type ReadableState } from './state.ts';

/** The events of a dry run, by precedence: a container that is removed is stopped first. */
const actions = { Removing: 'remove', Recreate: 'recreate', Creating: 'create', Stopping: 'restart' } as const;

/** Maps the name of each container in the dry run to its events. */
type Plan = ReadonlyMap<string, readonly string[]>;

export function assessDocker(state: ReadableState, oneShot: readonly string[]): Assessment {
  const { configuration, containers } = state;
  const services = configuration.services.filter((service) => needsContainer(service, configuration));
  const active = containers.filter(({ service }) => namesOf(services).includes(service));
  const down = namesOf(active.filter((container) => !isUp(container, oneShot)));
  const missing = namesOf(services).filter((name) => !active.some(({ service }) => service === name));
  const stopped = [...missing, ...down];
  const unmanaged = containers.filter(({ service }) => !namesOf(configuration.services).includes(service));
  // Some versions of Compose recreate a built image's container in every run, so a result of `up` counts as up to date.
  if (isAsRecorded(state, oneShot)) return { changes: changesFor('start', stopped), stopped, unmanaged };
  const plan = parsePlan(configuration.dryRun, active);
  if (plan !== undefined) return { changes: listChanges(plan, containers, down), stopped, unmanaged };
  return {
    changes: [{ path: containers.length === 0 ? 'start the project' : 'apply the configuration' }],
    stopped,
    unmanaged,
  };
}

/** docker-compose 1 does not tell which profiles are active. Only the receipt shows that such a service has stopped. */
const needsContainer = ({ definition, hasProfiles }: Service, { version }: Configuration): boolean =>
  !(hasProfiles && version.startsWith('docker-compose version 1.')) &&
  getAtPath(definition, ['provider']) === undefined &&
  ![getAtPath(definition, ['scale']), getAtPath(definition, ['deploy', 'replicas'])].includes(0);

/** Whether the configuration and the containers are as the last `up` left them. */
function isAsRecorded({ configuration, containers, receipt }: ReadableState, oneShot: readonly string[]): boolean {
  const describe = (list: readonly Container[]): string =>
    JSON.stringify(list.map((each) => [each.id, each.name, each.hasNewImage, isUp(each, oneShot)]));
  return receipt?.digest === configuration.digest && describe(receipt.containers) === describe(containers);
}

/** Returns undefined without a dry run, and for one in an unknown format, which omits a running container. */
function parsePlan(dryRun: readonly string[], active: readonly Container[]): Plan | undefined {
  const plan = new Map<string, readonly string[]>();
  for (const [, name = '', event = ''] of dryRun.join('\n').matchAll(/\bContainer (\S+) +(\w+) *$/gm))
    plan.set(name, [...(plan.get(name) ?? []), event]);
  const isComplete = active.every(({ name, status }) => status !== 'running' || plan.has(name));
  return dryRun[0] === 'planned' && isComplete ? plan : undefined;
}

function listChanges(plan: Plan, containers: readonly Container[], down: readonly string[]): readonly Change[] {
  const planned = [...plan.keys()].toSorted().flatMap((name) => {
    const [, action] = Object.entries(actions).find(([event]) => plan.get(name)?.includes(event)) ?? [];
    return action === undefined || (action === 'restart' && down.includes(name)) ? [] : [{ name, action }];
  });
  const others = [
    ...changesFor(
      'start',
      down.filter((name) => !namesOf(planned).includes(name)),
    ),
    ...changesFor(
      'finish replacing',
      namesOf(containers).flatMap((name) => /^[0-9a-f]{12}_(.+)/.exec(name)?.[1] ?? []),
    ),
  ];
  // `up` also removes the ended containers of `compose run`, which are no reason to run it.
  const isNeeded = planned.some(({ name, action }) => action !== 'remove' || namesOf(containers).includes(name));
  if (!isNeeded && others.length === 0) return [];
  return [...planned.map(({ name, action }) => ({ path: `${action} ${name}` })), ...others];
}
