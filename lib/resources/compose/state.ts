// The state of a Compose project, and what differs in it. Pure.

import { hash } from 'node:crypto';
import { posix } from 'node:path';
import { getAtPath, isPlainMap } from '../../core/objects.ts';
import { parseYamlDocument, yamlToValue } from '../../core/yaml.ts';
import type { Change } from '../contract.ts';
import { nonEmptyLines } from '../parse.ts';
import { documentSeparator } from './scripts.ts';

export interface Container {
  readonly service: string;
  /** Identifies the configuration that it was created from. */
  readonly version: string;
  readonly status: string;
  readonly exitCode: number;
  /** Set if the name of its image now stands for another image. */
  readonly hasNewImage: boolean;
}

export interface Configuration {
  readonly digest: string;
  /** The services that always have a container. */
  readonly services: readonly string[];
  /** The images of those services, unless they are built or named by a variable. */
  readonly images: readonly string[];
  /** The files with variables that the digest does not cover. */
  readonly envFiles: readonly string[];
}

export interface ComposeState {
  /** Undefined if the engine or a file is missing, or the configuration is invalid. */
  readonly configuration: Configuration | undefined;
  readonly containers: readonly Container[];
  /** Set if the last `up` ended, and covered this configuration and all of these containers. */
  readonly isApplied: boolean;
}

/** Leaves out the containers of `compose run`. */
export const parseContainers = (output: string): readonly Container[] =>
  nonEmptyLines(output).flatMap((row) => {
    const [service = '', oneOff, configHash = '', id = '', status, exitCode, image = '', , current = ''] =
      row.split('|');
    if (status === undefined || oneOff === 'True') return [];
    const version = /^[0-9a-f]{64}$/.test(configHash) ? configHash : id;
    const hasNewImage = current !== '' && current.replace('sha256:', '') !== image.replace('sha256:', '');
    return [{ service, version, status, exitCode: Number(exitCode), hasNewImage }];
  });

/** `variables` are those that the resource passes to Compose. */
export function parseConfiguration(output: string, dir: string, variables: object): Configuration | undefined {
  const [engine, ...texts] = output.split(documentSeparator);
  const documents = texts.map((text) => parseYamlDocument(text, { merge: true }));
  if (documents.length === 0 || documents.some(({ errors }) => errors.length > 0)) return undefined;
  const definitions = documents.flatMap((document) => {
    const services = getAtPath(yamlToValue(document), ['services']);
    return isPlainMap(services) ? Object.entries(services) : [];
  });
  const optional = definitions.filter(([, service]) => isOptional(service)).map(([name]) => name);
  const envFiles = definitions
    .flatMap(([, service]) => [getAtPath(service, ['env_file'])].flat())
    .map((entry) => getAtPath(entry, ['path']) ?? entry)
    .filter((path) => typeof path === 'string');
  const built = definitions.filter(([, service]) => getAtPath(service, ['build']) !== undefined).map(([name]) => name);
  // A later file overrides the image of an earlier one.
  const images = new Map(
    definitions.flatMap(([name, service]) => {
      const image = getAtPath(service, ['image']);
      return typeof image === 'string' && ![...optional, ...built].includes(name) ? [[name, image] as const] : [];
    }),
  );
  return {
    digest: hash('sha256', JSON.stringify([output, variables])),
    services: [...new Set(definitions.map(([name]) => name))].filter((name) => !optional.includes(name)),
    images: [...new Set(images.values())].filter((image) => !image.includes('$')),
    envFiles: engine === 'podman\n' ? ['.env', ...envFiles].map((path) => posix.resolve(dir, path)) : [],
  };
}

const isOptional = (service: unknown): boolean =>
  getAtPath(service, ['profiles', 0]) !== undefined ||
  [getAtPath(service, ['scale']), getAtPath(service, ['deploy', 'replicas'])].includes(0);

/** Whether the receipt is that of this configuration, these files with variables and these containers. */
export function isRecorded(
  receipt: string,
  files: string,
  { configuration, containers }: Omit<ComposeState, 'isApplied'>,
): boolean {
  const rows = nonEmptyLines(receipt);
  const recordedFiles = rows.filter((row) => /^(file |[0-9a-f]{64} +-$)/.test(row));
  const versions = parseContainers(receipt).map(({ version }) => version);
  return (
    configuration !== undefined &&
    rows[0] === configuration.digest &&
    recordedFiles.join('\n') === nonEmptyLines(files).join('\n') &&
    containers.every(({ version }) => versions.includes(version))
  );
}

/** Returns the services that lack a container, or have one that should be running and is not. */
export function listStopped(
  services: readonly string[],
  containers: readonly Container[],
  oneShot: readonly string[],
): readonly string[] {
  const isUp = ({ service, status, exitCode }: Container): boolean =>
    status === 'running' || (oneShot.includes(service) && status === 'exited' && exitCode === 0);
  return services.filter((name) => {
    const own = containers.filter(({ service }) => service === name);
    return own.length === 0 || !own.every(isUp);
  });
}

export function composeChanges(state: ComposeState, oneShot: readonly string[]): readonly Change[] {
  const { configuration, containers, isApplied } = state;
  if (configuration === undefined || !isApplied)
    return [{ path: containers.length === 0 ? 'start the project' : 'apply the configuration' }];
  const outdated = new Set(containers.filter(({ hasNewImage }) => hasNewImage).map(({ service }) => service));
  return [
    ...[...outdated].map((service) => ({ path: `recreate ${service} with its new image` })),
    ...listStopped(configuration.services, containers, oneShot).map((service) => ({ path: `start ${service}` })),
  ];
}
