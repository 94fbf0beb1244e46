// What differs in a project of podman-compose. It names the containers and resolves the configuration, but its dry run of
// `up` changes the host, and ignores `env_file` and new images. So the receipt shows which containers are outdated. Pure.

import { posix } from 'node:path';
import { getAtPath, isPlainMap } from '../../core/objects.ts';
import { nonEmptyLines } from '../parse.ts';
import { type Configuration, digestOf, type Service } from './configuration.ts';
import { type Container, isUp, withDependents } from './containers.ts';
import type { Summary } from './receipt.ts';
import type { Preparation } from './scripts.ts';
import { type Assessment, changesFor, namesOf, type ReadableState } from './state.ts';

export interface PodmanAssessment extends Assessment {
  /** These are removed, and `up` creates those that the project has. */
  readonly outdated: readonly Container[];
  /** These belong to the project, but not to the receipt. */
  readonly unrecorded: readonly Container[];
}

export function assessPodman(state: ReadableState, oneShot: readonly string[]): PodmanAssessment {
  const { configuration, containers } = state;
  const wanted = configuration.dryRun.toSorted();
  const isWanted = ({ name }: Container): boolean => wanted.includes(name);
  const outdated = withDependents(
    containers.filter((each) => isOutdated(each, state)),
    containers,
  );
  const kept = containers.filter((each) => !outdated.includes(each));
  const unrecorded = kept.filter((each) => isWanted(each) && recordOf(each, state) === undefined);
  const missing = wanted.filter((name) => !namesOf(containers).includes(name));
  const down = containers.filter((each) => isWanted(each) && !isUp(each, oneShot));
  const changes = [
    ...outdated.map((each) => ({ path: `${isWanted(each) ? 'recreate' : 'remove'} ${each.name}` })),
    ...changesFor('create', missing),
    ...changesFor('start', namesOf(down.filter((each) => kept.includes(each)))),
    ...unrecorded.map(({ name }) => ({ path: `adopt ${name} (recreated if it is outdated)` })),
  ];
  const unmanaged = kept.filter((each) => !isWanted(each));
  return { changes, stopped: [...missing, ...namesOf(down)], unmanaged, outdated, unrecorded };
}

const recordOf = ({ id, service }: Container, { receipt }: ReadableState): Summary['services'][number] | undefined =>
  receipt?.containers.some((each) => each.id === id)
    ? receipt.services.find(({ name }) => name === service)
    : undefined;

function isOutdated(container: Container, state: ReadableState): boolean {
  const { configuration, receipt } = state;
  const record = recordOf(container, state);
  const service = configuration.services.find(({ name }) => name === container.service);
  // The configuration omits the services of inactive profiles, whose containers stay.
  if (service === undefined) return record?.hasProfiles === false;
  if (!configuration.dryRun.includes(container.name)) return record !== undefined;
  if (container.hasNewImage) return true;
  if (record === undefined) return false;
  const hasChangedFile = watchedFiles(service, configuration).some((path) => receipt?.changedFiles.includes(path));
  return hasChangedFile || record.digest !== serviceDigest(service, configuration);
}

/** Before 1.6, podman-compose recreates all containers for any change. */
function serviceDigest(service: Service, { version, document, env, digest }: Configuration): string {
  if (/^1\.[0-5]\./.test(version) || hasBase(service)) return digest;
  const text = JSON.stringify(service.definition);
  const shared = ['volumes', 'networks', 'secrets'].flatMap((key) => entriesOf(getAtPath(document, [key])));
  return digestOf(
    text,
    passesVariables(service) ? env : {},
    shared.filter(([name]) => text.includes(`"${name}"`) || text.includes(`"${name}:`)),
  );
}

const entriesOf = (value: unknown): readonly (readonly [string, unknown])[] =>
  isPlainMap(value) ? Object.entries(value) : [];

/** The definition omits what the service extends. */
const hasBase = ({ definition }: Service): boolean => getAtPath(definition, ['extends']) !== undefined;

/** The definition omits the value of a variable that the service takes from Compose's own. */
const passesVariables = ({ definition }: Service): boolean =>
  entriesOf(getAtPath(definition, ['environment'])).some(([, value]) => value === null);

const envFilesOf = ({ definition }: Service): readonly unknown[] => [getAtPath(definition, ['env_file'])].flat();

const resolvePaths = (paths: readonly unknown[], { baseDir }: Configuration): readonly string[] =>
  paths.filter((path) => typeof path === 'string').map((path) => posix.resolve(baseDir, path));

/** The files that a service's containers depend on, beyond its definition. */
const watchedFiles = (service: Service, configuration: Configuration): readonly string[] =>
  resolvePaths(
    [
      ...envFilesOf(service).map((entry) => getAtPath(entry, ['path']) ?? entry),
      ...(hasBase(service) || passesVariables(service) ? ['.env'] : []),
      getAtPath(service.definition, ['extends', 'file']),
    ],
    configuration,
  );

export const listWatchedFiles = (configuration: Configuration): readonly string[] => [
  ...new Set(configuration.services.flatMap((service) => watchedFiles(service, configuration))),
];

export const summarizeServices = (configuration: Configuration): Summary['services'] =>
  configuration.services.map((service) => ({
    name: service.name,
    digest: serviceDigest(service, configuration),
    hasProfiles: service.hasProfiles,
  }));

const oldInputs = ({ oldFiles, baseDir }: Configuration): readonly string[] =>
  oldFiles.length === 0 ? [] : [...oldFiles, posix.join(baseDir, '.env')];

export const preparationFor = (project: string, configuration: Configuration): Preparation => ({
  builds: configuration.services
    .filter(({ definition }) => ['build', 'extends'].some((key) => getAtPath(definition, [key]) !== undefined))
    .map(({ name, definition }) => {
      const image = getAtPath(definition, ['image']);
      return `${name}=${typeof image === 'string' ? image : `${project}_${name}`}`;
    }),
  requiredFiles: resolvePaths(configuration.services.flatMap(envFilesOf), configuration),
  watchedFiles: [...listWatchedFiles(configuration), ...oldInputs(configuration)],
});

/**
 * Returns the containers to remove, given the output of `podmanPrepareScript`. An unrecorded one is outdated if
 * podman-compose would recreate it, or if it is older than a file whose changes podman-compose ignores.
 */
export function selectToRemove(
  { configuration, containers }: ReadableState,
  { outdated, unrecorded }: PodmanAssessment,
  prepared: string,
): readonly Container[] {
  const times = [...prepared.matchAll(/^changed (\d+) (.*)$/gm)];
  const isStale = ({ name, service, createdAt }: Container): boolean => {
    const own = configuration.services.filter((each) => each.name === service);
    const files = [...own.flatMap((each) => watchedFiles(each, configuration)), ...oldInputs(configuration)];
    const hasNewerFile = times.some(([, seconds, path = '']) => files.includes(path) && Number(seconds) > createdAt);
    return hasNewerFile || nonEmptyLines(prepared).includes(`outdated ${name}`);
  };
  return withDependents([...outdated, ...unrecorded.filter(isStale)], containers);
}
