import { posix } from 'node:path';
import { badInput, commandFailed, type KonvergeError } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isSecret, redact } from '../../core/secret.ts';
import { sections } from '../../script/sections.ts';
import { type Script, sh } from '../../script/sh.ts';
import { getent } from '../accounts/entries.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { execution } from '../exec-options.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { withInputs } from '../files/claims.ts';
import { absolutePath } from '../files/paths.ts';
import { toActAs } from '../needs-root.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import {
  downScript,
  type Project,
  printConfiguration,
  printContainers,
  printNetworks,
  printReceipt,
  printRecordedFiles,
  upScript,
} from './scripts.ts';
import {
  type ComposeState,
  composeChanges,
  isRecorded,
  listStopped,
  parseConfiguration,
  parseContainers,
} from './state.ts';

export interface ComposeAbsentOptions {
  /** Default: `docker` if it is installed, or else `podman`. */
  readonly engine?: 'docker' | 'podman';
  /** Runs the engine, for rootless containers. Default: root. */
  readonly user?: string;
  /** Variables for Compose and the engine, such as DOCKER_HOST. Secrets belong in a file. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface ComposeOptions extends ComposeAbsentOptions {
  /** The project's directory on the host. */
  readonly dir: string;
  /** The Compose files, relative to `dir`. Default: compose.yaml or docker-compose.yml, and its override file. */
  readonly files?: readonly string[];
  /** The services that may end with exit code 0, such as a migration. All others must be running. */
  readonly oneShot?: readonly string[];
}

/**
 * Keeps the containers of a Compose project running with its current configuration, with Docker or Podman.
 * @throws BadInput for an invalid option; CommandFailed if a service is not running afterwards
 * @example
 * ```ts
 * await ensure(
 *   file('/srv/shop/compose.yaml', { from: 'compose.yaml' }),
 *   compose('shop', { dir: '/srv/shop' }),
 * );
 * ```
 */
export function compose(name: string, options: ComposeOptions): Resource<ComposeState> {
  const { oneShot = [], env = {} } = options;
  const project = toProject(`compose ${name}`, name, options);
  const dir = absolutePath(`compose ${name}: dir`, options.dir);
  const files = (options.files ?? []).map((file) => posix.resolve(dir, file));
  if (files.some((file) => file.includes(':')))
    throw badInput(`compose ${name}: the path of a file contains a colon`, { fix: 'rename the file or directory' });
  if (!Array.isArray(oneShot) || !oneShot.every((service) => typeof service === 'string' && /^[\w.-]+$/.test(service)))
    throw badInput(`compose ${name}: oneShot is not a list of service names`, { fix: "write oneShot: ['migrate']" });
  const scripts = {
    configuration: sh`${requireUser(project)}
${printConfiguration(project, { dir, files })}`,
    containers: printContainers(project),
    receipt: printReceipt(project),
    files: printRecordedFiles(project),
  };
  const probe = sections('compose', scripts, (output): ComposeState => {
    const configuration = parseConfiguration(output('configuration'), posix.dirname(files[0] ?? `${dir}/.`), env);
    const found = { configuration, containers: parseContainers(output('containers')) };
    return { ...found, isApplied: isRecorded(output('receipt'), output('files'), found) };
  });
  return {
    kind: 'compose',
    id: name,
    needsRoot: () => toActAs(project.user),
    probe: withQuery({ kind: 'fixed', output: '' }, probe),
    diff: (state) => composeChanges(state, oneShot),
    async apply(host, { configuration, containers, isApplied }) {
      const isOutdated = !isApplied || containers.some(({ hasNewImage }) => hasNewImage);
      const stdin = `${[configuration?.digest ?? '-', ...(configuration?.envFiles ?? [])].join('\n')}\n`;
      const script = upScript(project, { dir, files }, isOutdated ? configuration?.images : undefined);
      const runOptions = { stdin, what: `compose up ${name}`, timeout: 3600 };
      const { stdout, stderr } = await runWithExitCodes(host, script, composeErrors(project), runOptions);
      const stopped = listStopped(configuration?.services ?? [], parseContainers(stdout.toString()), oneShot);
      if (stopped.length === 0) return;
      throw commandFailed(`${stopped.join(', ')} of the project ${name} did not start, or has already ended`, {
        said: redact(stderr.toString().trim()),
        fix: "read the container's log; list a service that is meant to end in oneShot",
      });
    },
    evidence: withInputs(evidenceOf({ dir, files, env }), [dir, ...files]),
    manages: { [`compose ${name}`]: 'running' },
  };
}

export interface ComposeAbsentState {
  readonly isReachable: boolean;
  readonly services: readonly string[];
  readonly networks: readonly string[];
}

/**
 * Stops and removes the containers and networks of a Compose project. Volumes, images and files stay.
 * @throws BadInput for an invalid option; CommandFailed if the engine is installed and does not answer
 * @example
 * ```ts
 * await ensure(composeAbsent('shop'));
 * ```
 */
export function composeAbsent(name: string, options: ComposeAbsentOptions = {}): Resource<ComposeAbsentState> {
  const project = toProject(`composeAbsent ${name}`, name, options);
  const scripts = {
    containers: sh`${requireUser(project)}
${printContainers(project)}`,
    networks: printNetworks(project),
  };
  const probe = sections('compose-absent', scripts, (output) => ({
    isReachable: output('containers') !== 'unreachable\n',
    services: [...new Set(parseContainers(output('containers')).map(({ service }) => service))].toSorted(),
    networks: nonEmptyLines(output('networks')),
  }));
  return {
    kind: 'composeAbsent',
    id: name,
    needsRoot: () => toActAs(project.user),
    probe: withQuery({ kind: 'fixed', output: '' }, probe),
    diff: ({ isReachable, services, networks }) => [
      ...(isReachable ? [] : [{ path: 'remove the project', dependsOn: 'the engine, which does not answer' }]),
      ...services.map((service) => ({ path: `remove ${service}` })),
      ...networks.map((network) => ({ path: `remove network ${network}` })),
    ],
    async apply(host) {
      await runWithExitCodes(host, downScript(project), composeErrors(project), { what: `compose down ${name}` });
    },
    evidence: evidenceOf(name),
    manages: { [`compose ${name}`]: 'absent' },
  };
}

function toProject(title: string, name: string, { engine, user, env = {} }: ComposeAbsentOptions): Project {
  const invalid = (what: string, fix: string): KonvergeError => badInput(`${title}: ${what}`, { fix });
  if (!/^[a-z0-9][a-z0-9_-]*$/.test(name))
    throw invalid(
      'this is not the name of a project',
      'use lowercase letters, digits, _ and -, and give the directory as dir',
    );
  if (engine !== undefined && !['docker', 'podman'].includes(engine))
    throw invalid(`unknown engine '${engine}'`, "use 'docker' or 'podman'");
  if (Object.values(env).some(isSecret))
    throw invalid('env contains a secret', 'write it to an env_file with file() and mode 0o600');
  return { name, engine, user, exec: execution(title, { env, ...omitUndefined({ user }) }) };
}

/** Ends a probe if the user does not exist yet. */
const requireUser = ({ user }: Project): Script =>
  user === undefined ? sh`` : sh`[ "$(${getent('passwd', [user])})" ] || exit 0`;

const composeErrors = ({ name, engine }: Project): ExitCodeErrors => ({
  80: {
    message: `${engine ?? 'docker or podman'} is not installed`,
    fix: 'install Docker with its Compose plugin, or podman and podman-compose',
  },
  81: { message: 'the container engine does not answer', fix: 'start it first, and check that the user may use it' },
  82: { message: `the files of the project ${name} are missing`, fix: 'write them first, or correct dir and files' },
  83: { message: `cannot start the project ${name}`, fix: 'correct what Compose reports' },
  84: { message: `cannot remove the containers or networks of the project ${name}` },
});
