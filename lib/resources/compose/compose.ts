import { posix } from 'node:path';
import { badInput, commandFailed, type KonvergeError } from '../../core/errors.ts';
import { type Fault, fault } from '../../core/faults.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isSecret, redact } from '../../core/secret.ts';
import { sections } from '../../script/sections.ts';
import { type Script, sh } from '../../script/sh.ts';
import { getent } from '../accounts/entries.ts';
import type { CommandResult, Probe, Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { execution } from '../exec-options.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { withInputs } from '../files/claims.ts';
import { absolutePath } from '../files/paths.ts';
import { setFinalCheck } from '../final-checks.ts';
import { toActAs } from '../needs-root.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import { composeSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { parseConfiguration } from './configuration.ts';
import { parseContainers } from './containers.ts';
import { assessDocker } from './docker.ts';
import { parseFormerReceipt, printFormerInput } from './former-receipt.ts';
import { healthCheck } from './health.ts';
import { assessPodman, listWatchedFiles, preparationFor, selectToRemove, summarizeServices } from './podman.ts';
import { parseReceipt, receiptInput } from './receipt.ts';
import {
  describeProject,
  dockerUpScript,
  downScript,
  type Project,
  type ProjectWithFiles,
  partSeparator,
  podmanPrepareScript,
  podmanUpScript,
  printContainers,
  printNetworks,
  printReceipt,
  printRecordedFiles,
  printReplacedMounts,
  rejectionScript,
  requireAnswer,
} from './scripts.ts';
import type { Assessment, ComposeState, ReadableState } from './state.ts';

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
  /** The Compose files, relative to `dir`. Default: those that Compose chooses there. */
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
  const base = toProject(`compose ${name}`, name, options);
  const dir = absolutePath(`compose ${name}: dir`, options.dir);
  const files = (options.files ?? []).map((file) => posix.resolve(dir, file));
  if (files.some((file) => file.includes(':')))
    throw badInput(`compose ${name}: the path of a file contains a colon`, { fix: 'rename the file or directory' });
  if (!Array.isArray(oneShot) || !oneShot.every((service) => typeof service === 'string' && /^[\w.-]+$/.test(service)))
    throw badInput(`compose ${name}: oneShot is not a list of service names`, { fix: "write oneShot: ['migrate']" });
  const project = { ...base, dir, files };
  const probe = projectProbe(project, env);
  const notes = (state: ComposeState): readonly string[] =>
    assess(state, oneShot)
      .unmanaged.filter(({ status }) => status === 'running')
      .map(
        (each) =>
          `${each.name} keeps running, but is not part of the active services of the project ${name}; remove it if it is not needed`,
      );
  return {
    ...kindWithTraits('compose', { subjects: [composeSubject(name, options)] }),
    id: name,
    needsRoot: () => toActAs(project.user),
    probe: withQuery({ kind: 'fixed', output: '' }, { ...probe, notes, noteId, faults }),
    diff: (state) => assess(state, oneShot).changes,
    async apply(host, state) {
      const { configuration } = state;
      if (configuration === undefined) {
        await run(host, project, rejectionScript(project));
        return;
      }
      const { stdout, stderr } = await up(host, project, { ...state, configuration }, oneShot);
      const containers = parseContainers(stdout.toString());
      const { stopped } = assess({ ...state, containers }, oneShot);
      const check = healthCheck(project, state.containers, containers, oneShot);
      if (check !== undefined && stopped.length === 0)
        setFinalCheck(host.host, `compose ${containers.map(({ id }) => id).join()}`, check);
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

function projectProbe(project: ProjectWithFiles, env: Readonly<Record<string, string>>): Probe<ComposeState> {
  const { dir, files } = project;
  const scripts = {
    daemon: requireAnswer(project),
    project: sh`${requireUser(project)}
${describeProject(project)}`,
    receipt: printReceipt(project),
    files: printRecordedFiles(project),
    former: printFormerInput(project),
    mounts: printReplacedMounts(project),
  };
  return sections('compose', scripts, (output): ComposeState => {
    const [rows = '', ...parts] = output('project').split(partSeparator);
    const configuration = parseConfiguration(parts, { dir, files, env });
    const containers = parseContainers(rows);
    const recorded = { receipt: output('receipt'), hashes: output('files'), input: output('former') };
    const receipt =
      parseReceipt(recorded.receipt, recorded.hashes) ??
      (configuration && parseFormerReceipt(recorded, configuration, containers));
    return { configuration, containers, receipt, replacedMounts: nonEmptyLines(output('mounts')) };
  });
}

function assess(state: ComposeState, oneShot: readonly string[]): Assessment {
  const { configuration, containers } = state;
  if (configuration !== undefined)
    return (configuration.engine === 'docker' ? assessDocker : assessPodman)({ ...state, configuration }, oneShot);
  const path = containers.length === 0 ? 'start the project' : 'apply the configuration, which Compose cannot read yet';
  return { changes: [{ path }], stopped: [], unmanaged: [] };
}

/** The result's stdout lists the containers. */
async function up(
  host: Writer,
  project: ProjectWithFiles,
  state: ReadableState,
  oneShot: readonly string[],
): Promise<CommandResult> {
  const { configuration } = state;
  const { digest, engine } = configuration;
  if (engine === 'docker')
    return run(host, project, dockerUpScript(project), receiptInput({ digest, services: [] }, []));
  const assessment = assessPodman(state, oneShot);
  const prepared =
    assessment.outdated.length + assessment.unrecorded.length === 0
      ? undefined
      : await run(host, project, podmanPrepareScript(project, preparationFor(project.name, configuration)));
  const ids = selectToRemove(state, assessment, prepared?.stdout.toString() ?? '').map(({ id }) => id);
  const input = receiptInput({ digest, services: summarizeServices(configuration) }, listWatchedFiles(configuration));
  return run(host, project, podmanUpScript(project, ids), input);
}

const run = (host: Writer, project: Project, script: Script, stdin = ''): Promise<CommandResult> =>
  runWithExitCodes(host, script, composeErrors(project), { stdin, what: `compose up ${project.name}`, timeout: 3600 });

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
  const probe = sections('compose-absent', { daemon: requireAnswer(project), ...scripts }, (output) => ({
    isReachable: output('containers') !== 'unreachable\n',
    services: [...new Set(parseContainers(output('containers')).map(({ service }) => service))].toSorted(),
    networks: nonEmptyLines(output('networks')),
  }));
  return {
    ...kindWithTraits('composeAbsent', { absentSubjects: [composeSubject(name, options)] }),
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
  85: {
    message: 'Compose is not installed',
    fix: 'install the Compose plugin for Docker, or podman-compose for Podman',
  },
});

const faults = ({ replacedMounts = [] }: ComposeState): readonly Fault[] =>
  replacedMounts.map((mount) => {
    const [container, ...path] = mount.split(' ');
    return fault('container-has-old-file', {
      message: `${container} still has the previous ${path.join(' ')}, which it mounts as a single file`,
      fix: 'restart the container, from now on with an `onChange` of that file; or mount its directory',
    });
  });

const noteId = (): string => 'compose-unmanaged-container';
