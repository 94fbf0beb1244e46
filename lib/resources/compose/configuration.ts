// A project's configuration, as Compose has resolved it. Pure.

import { hash } from 'node:crypto';
import { posix } from 'node:path';
import { getAtPath, isPlainMap } from '../../core/objects.ts';
import { parseYamlDocument, yamlToValue } from '../../core/yaml.ts';
import { nonEmptyLines } from '../parse.ts';

export interface Service {
  readonly name: string;
  readonly definition: unknown;
  readonly hasProfiles: boolean;
}

export interface Configuration {
  readonly engine: 'docker' | 'podman';
  /** The output of `docker compose version`, or the version of podman-compose. */
  readonly version: string;
  /** As Compose prints it. */
  readonly text: string;
  readonly document: unknown;
  readonly env: ConfigurationSource['env'];
  /** Covers the document and the option `env`. */
  readonly digest: string;
  /** Those of inactive profiles are left out, except by docker-compose 1. */
  readonly services: readonly Service[];
  /** The lines of the dry run. */
  readonly dryRun: readonly string[];
  /** Relative paths in the document start here. */
  readonly baseDir: string;
  /** The Compose files, if podman-compose is too old to notice their changes. */
  readonly oldFiles: readonly string[];
}

export interface ConfigurationSource {
  readonly dir: string;
  readonly files: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

export const digestOf = (...values: readonly unknown[]): string => hash('sha256', JSON.stringify(values));

/** `parts` are those that `describeProject` prints after the containers. */
export function parseConfiguration(
  parts: readonly string[],
  { dir, files, env }: ConfigurationSource,
): Configuration | undefined {
  const [program = '', text, dryRun = '', oldFiles = ''] = parts;
  if (text === undefined) return undefined;
  const parsed = parseYamlDocument(text, { merge: true });
  if (parsed.errors.length > 0) return undefined;
  const document = yamlToValue(parsed);
  const definitions = getAtPath(document, ['services']);
  const services = Object.entries(isPlainMap(definitions) ? definitions : {});
  const engine = program.startsWith('podman ') ? 'podman' : 'docker';
  // Output of podman-compose in an unknown format must not count as a project whose containers are all to be removed.
  if (engine === 'podman' && (services.length === 0) !== (dryRun.trim() === '')) return undefined;
  const firstFile = files[0] ?? env['COMPOSE_FILE']?.split(':')[0] ?? 'compose.yaml';
  return {
    engine,
    version: program.replace(/^\w+ /, ''),
    text,
    document,
    env,
    digest: digestOf(text, env),
    services: services.map(([name, definition]) => ({
      name,
      definition,
      hasProfiles: getAtPath(definition, ['profiles', 0]) !== undefined,
    })),
    dryRun: nonEmptyLines(dryRun),
    baseDir: posix.dirname(posix.resolve(dir, firstFile)),
    oldFiles: nonEmptyLines(oldFiles).map((file) => posix.resolve(dir, file)),
  };
}
