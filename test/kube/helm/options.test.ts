import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { localChart } from '../../../kube/helm/chart.ts';
import { helmRelease } from '../../../kube/helm/helm-release.ts';
import { helmReleaseAbsent } from '../../../kube/helm/helm-release-absent.ts';
import { changedValues, valuesJson } from '../../../kube/helm/values.ts';
import { manifestDocuments } from '../../../kube/manifests/documents.ts';
import { secret } from '../../../lib/core/secret.ts';
import { editedChart, ensureHere, sampleArchive, sampleChart, sha256 } from '../../support/helm.ts';
import { tempDir } from '../../support/resource-harness.ts';

const chart = { repository: 'https://charts.test', name: 'app', version: '1.2.3' };
const valid = { kubeconfig: '/nonexistent/admin.conf', namespace: 'apps', chart };
const circular: Record<string, unknown> = {};
circular['self'] = circular;

test.each<[string, string, object]>([
  ['name for a release', 'App', {}],
  ['name for a release', 'a'.repeat(54), {}],
  ['valid namespace', 'app', { namespace: 'a.b' }],
  ['valid namespace', 'app', { namespace: undefined }],
  ['timeout', 'app', { timeout: 0.5 }],
  ['kubeconfig', 'app', { kubeconfig: 'admin.conf' }],
  ['exactly one', 'app', { chart: undefined }],
  ['exactly one', 'app', { chart: { ...chart, url: 'https://charts.test/a.tgz' } }],
  ['valid URL', 'app', { chart: { ...chart, repository: 'bitnami' } }],
  ['valid URL', 'app', { chart: { url: [] } }],
  ['valid URL', 'app', { chart: { url: 'oci://charts.test/app' } }],
  ['cannot hold credentials', 'app', { chart: { ...chart, repository: 'oci://ada:password@charts.test' } }],
  ['exact version', 'app', { chart: { ...chart, version: '^1.2.0' } }],
  ['name of a chart', 'app', { chart: { ...chart, name: 'bitnami/app' } }],
  ['name of a chart', 'app', { chart: { ...chart, name: undefined } }],
  ['sha256', 'app', { chart: { ...chart, sha256: 'sha256:abc' } }],
  ['username and password', 'app', { chart: { ...chart, username: 'ada' } }],
  ['not a certificate', 'app', { chart: { ...chart, ca: '/etc/ca.pem' } }],
  ['cannot read', 'app', { chart: { path: '/nonexistent' } }],
  ['no Chart.yaml', 'app', { chart: { path: join(sampleChart, 'templates') } }],
  ['values.a.0 is not JSON', 'app', { values: { a: [Number.NaN] } }],
  ['values.a is not JSON', 'app', { values: { a: new Date(0) } }],
  ['circular', 'app', { values: circular }],
  ['not a map', 'app', { values: [] }],
])('rejects bad input: %s', (message, name, options) => {
  expect(() => helmRelease(name, { ...valid, ...options })).toThrow(
    expect.objectContaining({ code: 'BadInput', message: expect.stringContaining(message) }),
  );
});

test('a check needs neither helm nor a cluster', async () => {
  expect(await ensureHere(helmRelease('app', valid), {}, { check: true })).toEqual([
    { path: 'install app-1.2.3 (/nonexistent/admin.conf is missing)', dependsOn: 'the cluster state' },
  ]);
  expect(await ensureHere(helmReleaseAbsent('app', valid), {})).toEqual([]);
});

test('the probe holds no values, and the needs name the chart', async () => {
  const path = join(await tempDir(), 'sample.tgz');
  const archive = await sampleArchive();
  writeFileSync(path, archive);
  const local = helmRelease('app', { ...valid, chart: { path }, values: { password: 'in the values' } });
  expect(local.probe.script.text).not.toContain('in the values');
  expect(local.needs).toMatchObject({ workloads: [{ chart: { folder: path }, release: 'app', namespace: 'apps' }] });
  expect(await localChart('test', path).archive()).toEqual(archive);
  const source = { url: 'https://charts.test/a.tgz', sha256: sha256(archive) };
  expect(helmRelease('app', { ...valid, chart: source }).needs?.files).toEqual([
    { urls: [source.url], sha256: source.sha256 },
  ]);
});

test('files in .helmignore are no part of a folder', async () => {
  const path = await editedChart('values.yaml', (text) => text);
  writeFileSync(join(path, '.helmignore'), '# notes\n*.bak\n\ncrds/\n');
  const { digest } = localChart('test', path);
  writeFileSync(join(path, 'templates/a.bak'), '');
  const packed = localChart('test', path);
  expect(packed.digest).toBe(digest);
  expect(gunzipSync(await packed.archive()).toString()).not.toMatch(/a\.bak|widgets\.yaml/);
});

test('values reach a YAML parser unchanged, on one line', async () => {
  const leaf = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.constantFrom('no', '0644', '\u0085\u2028'),
    fc.integer(),
    fc.boolean(),
  );
  await fc.assert(
    fc.property(fc.array(leaf), (list) => {
      const text = valuesJson({ list, hidden: secret({ list }), omitted: undefined, holes: [undefined] });
      expect(text.trimEnd()).not.toMatch(/[\n\r\u0085\u2028]/);
      expect([...manifestDocuments(text)]).toEqual([{ list, hidden: { list }, holes: [null] }]);
    }),
    { seed: 1, numRuns: 50 },
  );
});

test.each([
  [{ a: { b: 1, c: 2 } }, { a: { c: 2, b: 1 } }, []],
  [{ a: { b: 1 }, d: [1] }, { a: { b: '1' }, d: [1, 2] }, ['a.b', 'd']],
  [{ constructor: null }, {}, ['constructor']],
])('%j and %j differ in %j', (before, after, paths) => {
  expect(changedValues(before, after)).toEqual(paths);
});
