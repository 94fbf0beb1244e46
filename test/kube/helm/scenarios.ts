// Scenarios with real helm, etcd and kube-apiserver. `npm test` runs each with one version of helm, test/faults with the other.

import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { helmReleaseStatus } from '../../../kube/helm/status.ts';
import { revisionPath } from '../../../kube/helm/storage.ts';
import { getAtPath } from '../../../lib/core/objects.ts';
import { clearKnownSecrets, secret } from '../../../lib/core/secret.ts';
import type { Writer } from '../../../lib/resources/contract.ts';
import { sh } from '../../../lib/script/sh.ts';
import { type ApiServer, freePorts, type HelmMajor } from '../../support/api-server.ts';
import { serve } from '../../support/file-server.ts';
import {
  crdPath,
  editedChart,
  ensureHere,
  failureOf,
  repositoryIndex,
  sampleArchive,
  sampleChart,
  sampleRelease,
  sha256,
} from '../../support/helm.ts';
import { localWriter, noPriorChanges, runOn, tempDir } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

type Scenario = (api: ApiServer, major: HelmMajor) => Promise<void>;

const lifecycle: Scenario = async (api, major) => {
  const archive = await sampleArchive();
  const server = await serve({
    '/index.yaml': { body: repositoryIndex(archive) },
    '/sample-1.0.0.tgz': { body: archive },
  });
  const chart = { repository: server.url, name: 'sample', version: '1.0.0' };
  const name = `life${major}`;
  const release = sampleRelease(api, name, major, { chart });
  const values = { storage: true, widget: true, token: secret('first-token'), unset: null, big: 10_000_000 };
  expect(await release.ensure({ values })).toEqual(
    expect.arrayContaining(['install sample-1.0.0', `create ConfigMap ${name}`, `create Widget ${name}`]),
  );
  expect(statSync(join(api.varLib, 'konverge/helm')).mode & 0o777).toBe(0o700);
  const [snapshot, requests] = [await release.snapshot(), server.requests.length];
  expect(await release.ensure({ values })).toEqual([]);
  expect(await release.ensure({ values, chart: { url: `${server.url}/mirror.tgz`, sha256: sha256(archive) } })).toEqual(
    [],
  );
  expect(server.requests).toHaveLength(requests);

  // A later run does not know the earlier token.
  clearKnownSecrets();
  const next = {
    chart: { ...chart, sha256: sha256(archive) },
    values: { greeting: 'hi', widget: true, token: secret('2nd') },
  };
  const files = readdirSync(api.varLib, { recursive: true });
  const predicted = await release.check(next);
  expect(predicted).toEqual([
    'change values greeting, token, big, storage, unset',
    `Secret ${name} data.generated differs`,
    `ConfigMap ${name} data.greeting hello → hi`,
    `ConfigMap ${name} data.url differs`,
    `delete ConfigMap ${name}-storage`,
    `keep PersistentVolumeClaim ${name}`,
    `keep CustomResourceDefinition ${name}/gadgets.${name}.test`,
  ]);
  expect([await release.snapshot(), readdirSync(api.varLib, { recursive: true })]).toEqual([snapshot, files]);
  await release.edit('widgets', { size: 2 });
  await release.apply(next);
  expect(await release.history()).toEqual(['1 superseded', '2 deployed']);
  expect([await release.get('configmaps', 'data', 'greeting'), await release.get('widgets', 'size')]).toEqual([
    'hi',
    1,
  ]);
  expect(await release.get('persistentvolumeclaims')).toBeDefined();
  expect(await api.call('GET', crdPath(`gadgets.${name}.test`))).toBeDefined();
  expect(server.requests).toHaveLength(requests);
};

/** The CRD belongs to the first release that installs it. */
async function deleteSampleCrd(api: ApiServer): Promise<void> {
  await api.call('DELETE', crdPath('widgets.sample.test'));
  await expect.poll(() => api.call('GET', crdPath('widgets.sample.test')), { timeout: 30_000 }).toBeUndefined();
}

const drift: Scenario = async (api, major) => {
  await deleteSampleCrd(api);
  const name = `drift${major}`;
  const release = sampleRelease(api, name, major, { values: { image: 'app:1', replicas: 2 } });
  await release.apply();
  const generated = await release.get('secrets', 'data');
  await release.edit('deployments', { spec: { replicas: 5 } }, 'kube-controller-manager');
  await release.edit('configmaps', { metadata: { labels: { team: 'a' } }, data: { added: 'by hand' } });
  expect(await release.ensure()).toEqual([]);

  await api.call('DELETE', release.path('secrets'));
  await release.edit('deployments', { spec: { template: { spec: { terminationGracePeriodSeconds: 9 } } } });
  await release.edit('services', { spec: { ports: [{ name: 'http', port: 81 }] } });
  await api.call('PATCH', `${crdPath('widgets.sample.test')}?fieldManager=kubectl-edit`, {
    spec: { versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }] },
  });
  const probe = helmReleaseStatus(release.ref);
  // The probe needs only curl.
  const withoutKubectl = { ...api.environment(major), path: [await stubCommands({ kubectl: 'exit 1' })] };
  const { stdout } = await runOn('busybox sh', probe.script, withoutKubectl);
  const status = probe.parse(stdout);
  expect(status).toMatchObject({
    status: 'deployed',
    revision: 1,
    chart: 'sample-1.0.0',
    workloads: [{ isReady: false }],
  });
  expect(status.drift).toHaveLength(4);
  expect(await release.ensure()).toEqual(
    expect.arrayContaining([
      `restore Secret ${name}`,
      `Deployment ${name}/${name} spec.template.spec.terminationGracePeriodSeconds 9 → 0`,
    ]),
  );
  expect(await release.get('secrets', 'data')).toEqual(generated);
  expect(await release.get('services', 'spec', 'ports')).toMatchObject([{ port: 80 }]);
  expect(await release.get('deployments', 'spec')).toMatchObject({
    replicas: 5,
    template: { spec: { terminationGracePeriodSeconds: 0 } },
  });
  const crd = await api.call('GET', crdPath('widgets.sample.test'));
  expect(getAtPath(crd, ['spec', 'versions', 0, 'schema', 'openAPIV3Schema', 'properties'])).toHaveProperty('size');
  expect(await release.history()).toEqual(['1 deployed']);
};

const failedUpgrade: Scenario = async (api, major) => {
  const name = `broken${major}`;
  const release = sampleRelease(api, name, major, { skipCrds: true });
  await release.apply({ values: { storage: true } });
  // A stub for the controllers and the kubelet, which this API server lacks.
  const pod = { metadata: { name, labels: { app: name } }, spec: { containers: [{ name: 'app', image: 'missing' }] } };
  await api.call('POST', `/api/v1/namespaces/${name}/pods`, pod);
  const state = { waiting: { reason: 'ImagePullBackOff', message: 'not found' } };
  await api.call('PATCH', release.path('pods', '/status'), { status: { containerStatuses: [{ name: 'app', state }] } });
  // The hook never finishes, so helm fails before it deletes the objects of `storage`.
  const values = { image: 'missing', greeting: 'hi', hook: 'pre-upgrade' };
  const error = await failureOf(release.apply({ values, timeout: 1 }));
  expect(error.message).toMatch(new RegExp(`rolled back to revision 1: pod ${name}: container app: ImagePullBackOff`));
  expect(await release.history()).toEqual(['1 superseded', '2 failed', '3 deployed']);
  expect(await release.ensure({ values: { storage: true } })).toEqual([]);

  const lines = await release.remove({ deleteVolumes: true });
  expect(lines).toEqual(
    expect.arrayContaining([
      `delete PersistentVolumeClaim ${name}`,
      `keep CustomResourceDefinition ${name}/gadgets.${name}.test`,
    ]),
  );
  expect([
    await release.history(),
    await release.get('persistentvolumeclaims'),
    await release.get('configmaps'),
  ]).toEqual([[], undefined, undefined]);
  expect(await api.call('GET', crdPath(`gadgets.${name}.test`))).toBeDefined();
  expect(await api.call('GET', `/api/v1/namespaces/${name}`)).toHaveProperty('status.phase', 'Active');
  expect(await release.remove()).toEqual([]);
};

const recovery: Scenario = async (api, major) => {
  const name = `killed${major}`;
  const release = sampleRelease(api, name, major, { skipCrds: true });
  const failed = await failureOf(release.apply({ values: { hook: 'pre-install' }, timeout: 1 }));
  expect([failed.code, await release.history()]).toEqual(['CommandFailed', ['1 failed']]);
  await release.apply();
  await release.setStatus(1, 'pending-install');
  await release.apply();
  expect(await release.history()).toEqual(['1 failed', '2 deployed']);

  await release.apply({ values: { storage: true } });
  await release.setStatus(2, 'deployed');
  await release.setStatus(3, 'pending-upgrade');
  expect(await release.ensure()).toEqual(['recover from revision 3 (pending-upgrade)']);
  expect(await release.history()).toEqual(['1 failed', '2 superseded', '3 failed', '4 deployed']);
  expect(await api.call('GET', release.path('configmaps', '-storage'))).toBeUndefined();
  expect(await release.get('persistentvolumeclaims')).toBeDefined();
};

const adoption: Scenario = async (api, major) => {
  await deleteSampleCrd(api);
  const name = `foreign${major}`;
  const release = sampleRelease(api, name, major);
  await api.helm(['install', name, sampleChart, '-n', name, '--create-namespace', '--set=greeting=theirs'], 3);
  expect([(await failureOf(release.check())).code, (await failureOf(release.remove())).code]).toEqual([
    'Refused',
    'Refused',
  ]);
  await api.call('POST', `/api/v1/namespaces/${name}/configmaps`, { metadata: { name: `${name}-storage` } });
  const path = await editedChart('crds/widgets.yaml', (text) => `${text}            color${major}: { type: string }\n`);
  const lines = await release.ensure({ chart: { path }, values: { storage: true }, adopt: true });
  expect(lines).toEqual(
    expect.arrayContaining([
      'adopt revision 1 (sample-1.0.0)',
      `adopt ConfigMap ${name}/${name}-storage`,
      `ConfigMap ${name} data.greeting theirs → hello`,
    ]),
  );
  expect(lines.join()).toContain(`properties.color${major}`);
  expect(JSON.stringify(await api.call('GET', crdPath('widgets.sample.test')))).toContain(`"color${major}"`);
  expect(await release.ensure({ chart: { path }, values: { storage: true } })).toEqual([]);
};

const unfinished: Scenario = async (api, major) => {
  const name = `unfinished${major}`;
  const release = sampleRelease(api, name, major, { skipCrds: true });
  await release.apply();
  // A rollback that another machine started and may still be running.
  await api.helm(['rollback', name, '1', '-n', name], major);
  await release.setStatus(1, 'deployed');
  await release.setStatus(2, 'pending-rollback', { modifiedAt: String(Math.floor(Date.now() / 1000)) });
  const whileWaiting: string[] = [];
  const writer = localWriter('bash --posix', api.environment(major));
  const observing: Writer = {
    ...writer,
    async run(script, options) {
      if (options?.what !== `wait for ${name}`) return writer.run(script, options);
      whileWaiting.push(...(await release.history()));
      await api.call('PATCH', revisionPath(release.ref, 2), { metadata: { labels: { modifiedAt: '1' } } });
      return writer.run(sh`:`);
    },
  };
  await release.resource().apply(observing, { problem: undefined, history: [], current: undefined }, noPriorChanges);
  expect(whileWaiting).toEqual(['1 deployed', '2 pending-rollback']);
  expect([await release.history(), await release.ensure()]).toEqual([['1 deployed'], []]);

  await release.setStatus(1, 'uninstalling', { modifiedAt: '1' });
  await api.call('DELETE', release.path('configmaps'));
  await release.apply();
  expect([await release.history(), await release.get('configmaps', 'data', 'greeting')]).toEqual([
    ['1 deployed'],
    'hello',
  ]);
  await release.remove();
  expect(await release.history()).toEqual([]);
};

const errors: Scenario = async (api, major) => {
  const name = `errors${major}`;
  const release = sampleRelease(api, name, major, { skipCrds: true });
  const server = await serve({ '/a.tgz': { body: await sampleArchive() } });
  const wrongSum = await failureOf(release.check({ chart: { url: `${server.url}/a.tgz`, sha256: '0'.repeat(64) } }));
  expect(wrongSum.code).toBe('Refused');
  expect(await release.check({ chart: { url: `${server.url}/b.tgz` } })).toContainEqual(expect.stringContaining('404'));
  const invalid = await failureOf(release.check({ values: { greeting: null } }));
  expect(invalid.details).toMatchObject({ said: expect.stringContaining('greeting is required'), touched: false });
  const noNamespace = await failureOf(release.apply({ createNamespace: false }));
  expect(noNamespace.details.said).toContain(`"${name}" not found`);

  await api.call('POST', '/api/v1/namespaces', { metadata: { name } });
  await api.call('POST', `/api/v1/namespaces/${name}/configmaps`, { metadata: { name } });
  expect((await failureOf(release.check())).details.fix).toContain('adopt');
  const withoutHelm = { ...api.environment(major), path: [] };
  expect((await ensureHere(release.resource(), withoutHelm, { check: true })).at(-1)?.dependsOn).toBe('the role helm');
  expect((await failureOf(ensureHere(release.resource(), withoutHelm))).message).toBe('helm is not installed');

  // A kubeconfig that names its key by path is read with kubectl.
  const kubeconfig = join(await tempDir(), 'config');
  const text = readFileSync(api.kubeconfig, 'utf8');
  writeFileSync(kubeconfig, text.replace(/client-key-data: .*/, `client-key: ${join(api.kubeconfig, '../key')}`));
  const probe = helmReleaseStatus({ ...release.ref, kubeconfig });
  const read = async () => probe.parse((await runOn('dash', probe.script, api.environment(major))).stdout);
  expect(await read()).toMatchObject({ problem: undefined, status: undefined });
  writeFileSync(kubeconfig, text.replace(/127\.0\.0\.1:\d+/, `127.0.0.1:${(await freePorts(1))[0]}`));
  expect((await read()).problem).toContain('refused');
  expect(await release.remove({ kubeconfig }, true)).toEqual([expect.stringContaining('refused')]);
};

/** Each scenario, and the version of helm that `npm test` runs it with. */
export const scenarios: readonly (readonly [string, Scenario, HelmMajor])[] = [
  ['installs from a repository, changes nothing twice and predicts an upgrade', lifecycle, 3],
  ['repairs manual changes and leaves those of controllers', drift, 4],
  ['rolls a failed upgrade back, and removes only what it is asked to', failedUpgrade, 3],
  ['repeats a failed install and recovers pending revisions', recovery, 4],
  ['waits for a helm on another machine, and finishes an uninstall', unfinished, 3],
  ['adopts a release only when asked, and upgrades its CRDs', adoption, 4],
  ['reports what it cannot download, render, own or reach', errors, 4],
];
