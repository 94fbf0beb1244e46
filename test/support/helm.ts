import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { listAt } from '../../kube/helm/api.ts';
import { localChart } from '../../kube/helm/chart.ts';
import { type HelmReleaseOptions, helmRelease } from '../../kube/helm/helm-release.ts';
import { type HelmReleaseAbsentOptions, helmReleaseAbsent } from '../../kube/helm/helm-release-absent.ts';
import { decodeRelease, encodeRelease, historyPath, parseHistory, revisionPath } from '../../kube/helm/storage.ts';
import { KonvergeError } from '../../lib/core/errors.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import { ensureAll } from '../../lib/engine/ensure.ts';
import { describeChanges } from '../../lib/engine/results.ts';
import type { AnyResource, Change } from '../../lib/resources/contract.ts';
import { type ApiServer, freePorts, type HelmMajor } from './api-server.ts';
import { type RunEnvironment, type Shell, sessionOn, tempDir } from './resource-harness.ts';

export const sampleChart = join(import.meta.dirname, '../fixtures/charts/sample');

export const sha256 = (data: Buffer): string => createHash('sha256').update(data).digest('hex');

export const sampleArchive = (): Promise<Buffer> => localChart('sample', sampleChart).archive();

/** Returns a copy of the sample chart in which one file is edited. */
export async function editedChart(file: string, edit: (text: string) => string): Promise<string> {
  const path = join(await tempDir(), 'sample');
  cpSync(sampleChart, path, { recursive: true });
  writeFileSync(join(path, file), edit(readFileSync(join(path, file), 'utf8')));
  return path;
}

export const repositoryIndex = (archive: Buffer): Buffer => {
  const entry = {
    apiVersion: 'v2',
    name: 'sample',
    version: '1.0.0',
    urls: ['sample-1.0.0.tgz'],
    digest: sha256(archive),
  };
  return Buffer.from(JSON.stringify({ apiVersion: 'v1', entries: { sample: [entry] } }));
};

/** Starts Debian's docker-registry on loopback until the test finishes, and returns its address. */
export async function startRegistry(
  settings: { readonly auth?: unknown; readonly tls?: unknown } = {},
): Promise<string> {
  const dir = await tempDir();
  const addr = `127.0.0.1:${(await freePorts(1))[0]}`;
  const http = { addr, tls: settings.tls };
  const config = { version: '0.1', storage: { inmemory: {} }, http, auth: settings.auth };
  writeFileSync(join(dir, 'config'), JSON.stringify(config));
  const registry = spawn('docker-registry', ['serve', join(dir, 'config')], { stdio: 'ignore' });
  onTestFinished(() => void registry.kill('SIGKILL'));
  await vi.waitFor(
    () => expect(execFileSync('ss', ['-Hltn', `src ${addr}`], { encoding: 'utf8' })).not.toBe(''),
    20_000,
  );
  return addr;
}

/** Runs `ensure` on this machine, and returns the reported changes. */
export async function ensureHere(
  resource: AnyResource,
  environment: RunEnvironment,
  { check = false, shell = 'dash' }: { readonly check?: boolean; readonly shell?: Shell } = {},
): Promise<readonly Change[]> {
  let changes: readonly Change[] = [];
  const session = sessionOn(shell, environment);
  await ensureAll(
    {
      session,
      check,
      probe: (scripts) => session.run(scripts),
      beforeApply: () => Promise.resolve(),
      afterApply: () => {},
      changed: new Set(),
      throwIfInterrupted: () => {},
      assertPlanned: () => {},
      reportOutput: () => {},
      report: (_resource, _status, reported) => {
        changes = reported;
      },
    },
    [resource],
  );
  return changes;
}

export const toLines = (changes: readonly Change[]): readonly string[] =>
  changes.map((change) => describeChanges([change]));

export async function failureOf(action: Promise<unknown>): Promise<KonvergeError> {
  const error: unknown = await action.then(
    () => new Error('it did not fail'),
    (thrown: unknown) => thrown,
  );
  if (error instanceof KonvergeError) return error;
  throw error;
}

type Options = Partial<HelmReleaseOptions>;

/** A release of the sample chart, in a namespace of the same name. */
export function sampleRelease(api: ApiServer, name: string, major: HelmMajor, defaults: Options = {}) {
  const ref = { kubeconfig: api.kubeconfig, namespace: name, name };
  const environment = api.environment(major);
  const resource = (options: Options = {}) =>
    helmRelease(name, { ...ref, chart: { path: sampleChart }, wait: false, ...defaults, ...options });
  const path = (plural: string, suffix = ''): string =>
    `${{ deployments: '/apis/apps/v1', widgets: '/apis/sample.test/v1', jobs: '/apis/batch/v1' }[plural] ?? '/api/v1'}/namespaces/${name}/${plural}/${name}${suffix}`;
  return {
    ref,
    resource,
    path,
    ensure: async (options?: Options) => toLines(await ensureHere(resource(options), environment)),
    check: async (options?: Options) => toLines(await ensureHere(resource(options), environment, { check: true })),
    /** Leaves out the rendering that lists the changes. */
    async apply(options?: Options) {
      await ensureHere({ ...resource(options), explain: () => Promise.resolve([]) }, environment);
    },
    remove: async (options: Partial<HelmReleaseAbsentOptions> = {}, check = false) =>
      toLines(await ensureHere(helmReleaseAbsent(name, { ...ref, ...options }), environment, { check })),
    get: async (plural: string, ...fields: readonly string[]) => getAtPath(await api.call('GET', path(plural)), fields),
    /** Patches an object as the field manager `manager`. */
    edit: (plural: string, patch: unknown, manager = 'kubectl-edit') =>
      api.call('PATCH', `${path(plural)}?fieldManager=${manager}`, patch),
    history: async () =>
      parseHistory(await api.call('GET', historyPath(ref))).map(({ number, status }) => `${number} ${status}`),
    /** Stands in for a killed helm: writes the status as helm does, which drops the annotations. */
    async setStatus(revision: number, status: string, labels: Readonly<Record<string, string>> = {}) {
      const { json } = decodeRelease(await api.call('GET', revisionPath(ref, revision)));
      const data = encodeRelease({ ...json, info: Object.assign({}, json['info'], { status }) });
      await api.call('PATCH', revisionPath(ref, revision), {
        metadata: { annotations: null, labels: { status, ...labels } },
        data,
      });
    },
    /** The resource versions of the objects in the namespace. */
    async snapshot() {
      const lists = await Promise.all(
        ['secrets', 'configmaps', 'services'].map((plural) => api.call('GET', `/api/v1/namespaces/${name}/${plural}`)),
      );
      return lists.flatMap((list) =>
        listAt(list, 'items').map((item) => getAtPath(item, ['metadata', 'resourceVersion'])),
      );
    },
  };
}

export const crdPath = (name: string): string => `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${name}`;
