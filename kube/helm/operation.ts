import { badInput, commandFailed, type KonvergeError } from '../../lib/core/errors.ts';
import { composedSecret } from '../../lib/core/secret.ts';
import { isAtLeast } from '../../lib/core/version.ts';
import type { Reader, WriteOptions } from '../../lib/resources/contract.ts';
import { absolutePath } from '../../lib/resources/files/paths.ts';
import { removal } from '../../lib/resources/files/removal.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { scaledTimeout } from '../../lib/script/timeout.ts';
import { uncachedKubectl } from '../api/kubectl.ts';
import type { KubeObject } from '../manifests/kube-object.ts';
import { isolateHelm } from './fetch-chart.ts';
import { createSensitive, type Sensitive } from './sensitive.ts';
import { type ReleaseRef, secretName } from './storage.ts';

export interface ReleaseOptions {
  /** A path on the host, such as /etc/kubernetes/admin.conf. */
  readonly kubeconfig: string;
  readonly namespace: string;
  /** Seconds that helm waits for each hook and for the objects. Default: 300. */
  readonly timeout?: number | undefined;
  /** Takes over a release, or objects, that konverge did not install. Default: false. */
  readonly adopt?: boolean | undefined;
}

export interface Release extends ReleaseRef {
  readonly timeout: number;
  readonly adopt: boolean;
}

/** That of helm. */
export const defaultTimeout = 300;

/** @throws BadInput */
export function resolveRelease(kind: string, name: string, options: ReleaseOptions): Release {
  const { namespace, timeout = defaultTimeout, adopt = false } = options;
  const label = '[a-z0-9](?:[-a-z0-9]*[a-z0-9])?';
  if (!new RegExp(`^(?=.{1,53}$)${label}(?:\\.${label})*$`).test(name ?? '')) {
    throw badInput(`${kind}: ${JSON.stringify(name)} is not a valid name for a release`, {
      fix: 'use at most 53 lower-case letters, digits and hyphens',
    });
  }
  if (!new RegExp(`^(?=.{1,63}$)${label}$`).test(namespace ?? '')) {
    throw badInput(`${kind} ${name}: ${JSON.stringify(namespace)} is not a valid namespace`, {
      fix: 'use at most 63 lower-case letters, digits and hyphens',
    });
  }
  if (!Number.isInteger(timeout) || timeout < 1 || timeout > 86_400)
    throw badInput(`${kind} ${name}: timeout is not valid`, { fix: 'use a whole number of seconds from 1 to 86400' });
  return {
    name,
    namespace,
    timeout,
    adopt,
    kubeconfig: absolutePath(`${kind} ${name}: kubeconfig`, options.kubeconfig),
  };
}

/** One `apply` or `explain` of a release. */
export interface Operation extends Release {
  readonly host: Reader;
  readonly sensitive: Sensitive;
  /** Returns the version of helm, or undefined if it is not installed. */
  helmVersion(): Promise<string | undefined>;
}

export function startOperation(host: Reader, release: Release): Operation {
  let version: Promise<string | undefined> | undefined;
  const readVersion = async (): Promise<string | undefined> => {
    const { stdout } = await host.run(sh`helm version --short 2>/dev/null || :`, {
      what: 'helm version',
      secret: true,
    });
    return /^v(\d+\.\d+\.\d+)/.exec(stdout.toString('utf8'))?.[1];
  };
  return { ...release, host, sensitive: createSensitive(), helmVersion: () => (version ??= readVersion()) };
}

/** The first version with `--take-ownership`. */
export const minHelmVersion = '3.17.0';

/** Returns why the host's helm cannot be used. */
export async function findHelmProblem(operation: Operation): Promise<string | undefined> {
  const version = await operation.helmVersion();
  if (version === undefined) return 'helm is not installed';
  return isAtLeast(version, minHelmVersion) ? undefined : `helm ${version} is older than ${minHelmVersion}`;
}

/** @throws CommandFailed */
export async function requireHelm(operation: Operation): Promise<void> {
  const problem = await findHelmProblem(operation);
  if (problem !== undefined)
    throw commandFailed(problem, {
      fix: 'set helm.enabled: true and run site, or run the role helm on this host first',
    });
}

export const isHelm3 = async (operation: Operation): Promise<boolean> =>
  (await operation.helmVersion())?.startsWith('3.') === true;

/** Holds the last chart, and the marker of the last helm command. Both can be lost without harm. */
export const releaseDirectory = ({ namespace, name }: ReleaseRef): string =>
  `/var/lib/konverge/helm/${namespace}.${name}`;

/** Creates `$work`, a private directory in memory that is removed when the script ends. */
export const beginWork: Script = sh`${removal}
umask 077
work=$(mktemp -d /dev/shm/konverge-helm.XXXXXX 2>/dev/null || mktemp -d) || exit
trap 'remove_tree "$work"' EXIT
${isolateHelm}`;

export const helmCommand = ({ kubeconfig, namespace }: ReleaseRef): Script =>
  sh`helm --kubeconfig ${kubeconfig} --namespace ${namespace}`;

export interface Result {
  readonly code: number;
  readonly stdout: string;
  /** Masked. */
  readonly stderr: string;
}

const anyCode = Array.from({ length: 256 }, (_, code) => code);

/** Runs a script without showing its output, because the errors of helm and kubectl quote objects. */
export async function runHidden(operation: Operation, script: Script, options: WriteOptions): Promise<Result> {
  const { code, stdout, stderr } = await operation.host.run(script, { ...options, secret: true, okCodes: anyCode });
  return { code, stdout: stdout.toString('utf8'), stderr: operation.sensitive.mask(stderr.toString('utf8').trim()) };
}

export const toError = (what: string, { stderr }: Result, fix: string): KonvergeError =>
  commandFailed(`${what} failed`, { said: stderr, fix });

/** Runs a helm command that changes the release, after writing `marker` (see recover.ts). */
export function runHelm(operation: Operation, marker: string, args: readonly string[], stdin = ''): Promise<Result> {
  const directory = releaseDirectory(operation);
  const script = sh`${beginWork}
(umask 022; mkdir -p /var/lib/konverge) && mkdir -p ${directory} && echo ${marker} >${`${directory}/started`} || exit
${helmCommand(operation)} ${args} --timeout ${scaledTimeout(operation.timeout)}s >/dev/null`;
  return runHidden(operation, script, {
    what: `helm ${args[0]} ${operation.name}`,
    stdin: composedSecret(stdin),
    // The timeout applies to each hook separately.
    timeout: 4 * operation.timeout + 120,
  });
}

/** Runs kubectl with JSON on stdin. */
export function tryKubectl(operation: Operation, args: readonly string[], input: unknown): Promise<Result> {
  return runHidden(operation, sh`${uncachedKubectl(operation.kubeconfig)} ${args}`, {
    what: `kubectl ${args[0]}`,
    stdin: composedSecret(JSON.stringify(input)),
    timeout: operation.timeout + 120,
  });
}

/** @throws CommandFailed */
export async function kubectl(operation: Operation, args: readonly string[], input: unknown = {}): Promise<void> {
  const result = await tryKubectl(operation, args, input);
  if (result.code !== 0) throw toError(`kubectl ${args[0]}`, result, 'correct what kubectl reports, then run again');
}

/** Returns a List in which every object has a namespace. kubectl drops it from cluster-scoped objects. */
export const toList = ({ namespace }: ReleaseRef, objects: readonly KubeObject[]): unknown => ({
  apiVersion: 'v1',
  kind: 'List',
  items: objects.map((object) => ({
    ...object,
    metadata: { ...object.metadata, namespace: object.metadata.namespace || namespace },
  })),
});

/** The options of `kubectl patch` that read a JSON merge patch from stdin. */
export const mergePatch = ['--type=merge', '--patch-file=/dev/stdin'] as const;

export const patchRevision = (operation: Operation, revision: number, patch: unknown): Promise<void> =>
  kubectl(
    operation,
    ['patch', '-n', operation.namespace, `secret/${secretName(operation, revision)}`, ...mergePatch],
    patch,
  );
