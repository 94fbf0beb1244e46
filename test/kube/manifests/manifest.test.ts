import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { compareObjects } from '../../../kube/manifests/kube-compare.ts';
import { isRecord, type KubeObject, parseKubeObjects } from '../../../kube/manifests/kube-object.ts';
import { manifest } from '../../../kube/manifests/manifest.ts';
import { prepareForApply } from '../../../kube/manifests/manifest-apply.ts';
import {
  converge,
  localWriter,
  noPriorChanges,
  probeOn,
  type RunEnvironment,
  shells,
  tempDir,
} from '../../support/resource-harness.ts';

const fixtures = join(import.meta.dirname, '../../fixtures/kube');
const desiredYaml = await readFile(join(fixtures, 'desired.yaml'), 'utf8');
/** The response of a real 1.20 API server after a server-side apply of the desired objects. */
const live = await readFile(join(fixtures, 'live-1.20.json'), 'utf8');
const kubeconfig = join(fixtures, 'desired.yaml');
const edge = (documents: string | readonly unknown[] = desiredYaml, owned = true) =>
  manifest('edge', { kubeconfig, documents, owned });
const liveState = (objects: readonly KubeObject[]) => ({ problem: undefined, objects });
const liveObjects = parseKubeObjects([JSON.parse(live)]);

/** Returns the live objects with the field at `path` (separated by slashes) of `kind` set to a value, or removed. */
function withField(kind: string, path: string, value: unknown): readonly KubeObject[] {
  const copies = parseKubeObjects(structuredClone(liveObjects));
  const object = copies.find((candidate) => candidate.kind === kind);
  const steps = path.split('/');
  let parent: unknown = object;
  for (const step of steps.slice(0, -1))
    parent = Array.isArray(parent) ? parent[Number(step)] : isRecord(parent) ? parent[step] : undefined;
  if (typeof parent !== 'object' || parent === null) throw new Error(`no ${path} in ${kind}`);
  if (value === undefined) Reflect.deleteProperty(parent, steps.at(-1) ?? '');
  else Reflect.set(parent, steps.at(-1) ?? '', value);
  return copies;
}

describe('manifest diff against a real API server response', () => {
  test('ignores fields that the server added, dropped or normalized', () => {
    expect(edge().diff(liveState(liveObjects), noPriorChanges)).toEqual([]);
  });

  const container = 'spec/template/spec/containers/0';
  test.each<[string, string, unknown, string]>([
    ['Deployment', 'spec/replicas', 2, 'spec.replicas'],
    ['Deployment', `${container}/image`, 'y', 'spec.template.spec.containers[name=c].image'],
    ['Deployment', `${container}/args`, ['a'], 'spec.template.spec.containers[name=c].args'],
    ['Deployment', `${container}/args`, ['b', 'a'], 'spec.template.spec.containers[name=c].args[0]'],
    ['Deployment', `${container}/env/1/value`, '2', 'spec.template.spec.containers[name=c].env[name=B].value'],
    [
      'Deployment',
      `${container}/ports`,
      [{ containerPort: 53, protocol: 'TCP' }],
      'spec.template.spec.containers[name=c].ports[containerPort=53,protocol=UDP]',
    ],
    [
      'Deployment',
      `${container}/resources/limits/memory`,
      '2Gi',
      'spec.template.spec.containers[name=c].resources.limits.memory',
    ],
    [
      'Deployment',
      `${container}/resources/limits/cpu`,
      'odd',
      'spec.template.spec.containers[name=c].resources.limits.cpu',
    ],
    ['Deployment', `${container}/resources`, undefined, 'spec.template.spec.containers[name=c].resources.limits.cpu'],
    ['Deployment', 'spec/template/spec/volumes/0/emptyDir', undefined, 'spec.template.spec.volumes[name=v].emptyDir'],
    ['Deployment', 'spec/template/spec/tolerations', [], 'spec.template.spec.tolerations'],
    ['Deployment', 'spec/template/spec/hostNetwork', true, 'spec.template.spec.hostNetwork'],
    ['Deployment', 'metadata/annotations', undefined, '(manifest changed)'],
    ['Deployment', 'metadata/annotations', { 'konverge/wish': 'old' }, '(manifest changed)'],
    ['ConfigMap', 'data/a', 'x\nz\n', 'data.a'],
    ['Service', 'spec/ports/0/targetPort', '80', 'spec.ports[port=80,protocol=TCP].targetPort'],
    ['Foo', 'spec/list', [{ name: 'a' }, { name: 'b' }, { name: 'c' }], 'spec.list'],
    ['Foo', 'spec/n', undefined, 'spec.n'],
    ['CustomResourceDefinition', 'spec/versions/0/served', false, 'spec.versions[0].served'],
  ])('detects %s %s = %j', (kind, path, value, actual) => {
    const changes = edge().diff(liveState(withField(kind, path, value)), noPriorChanges);
    expect(changes[0]?.path.replace(/^update /, '').split(' ')).toEqual([
      kind,
      expect.any(String),
      ...actual.split(' '),
    ]);
  });

  test.each<[string, string, unknown]>([
    ['Deployment', `${container}/resources/limits/cpu`, '0.5'],
    ['Deployment', `${container}/resources/limits/memory`, '1073741824'],
    ['Deployment', `${container}/resources/requests/cpu`, '250000000n'],
    ['Deployment', `${container}/env/3`, { name: 'INJECTED', value: 'by someone' }],
    ['Deployment', 'spec/template/spec/volumes/2', { name: 'injected', emptyDir: {} }],
    ['Deployment', 'metadata/labels', { other: 'tool' }],
    ['ConfigMap', 'data/more', 'by someone'],
    ['Service', 'spec/ipFamilies', ['IPv4']],
  ])('ignores %s %s = %j', (kind, path, value) => {
    expect(edge().diff(liveState(withField(kind, path, value)), noPriorChanges)).toEqual([]);
  });

  test('diffs text, hides secrets, truncates long values and limits the number of changes', () => {
    expect(edge().diff(liveState(withField('ConfigMap', 'data/a', 'x\nz\n')), noPriorChanges)).toEqual([
      { path: 'ConfigMap noname data.a', from: 'x\nz\n', to: 'x\ny\n', text: { before: 'x\nz\n', after: 'x\ny\n' } },
    ]);
    const secrets = edge().diff(liveState(withField('Secret', 'data/a', 'b3RoZXI=')), noPriorChanges);
    expect(secrets).toEqual([{ path: 'Secret edge/s data.a differs' }]);
    const many = Object.fromEntries(Array.from({ length: 8 }, (_, i) => [`k${i}`, 'v'.repeat(100)]));
    const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'm' }, data: many };
    const bare = parseKubeObjects([{ ...map, data: {} }]);
    const changes = edge([map]).diff(liveState(bare), noPriorChanges);
    expect(changes).toHaveLength(6);
    expect(changes[0]).toEqual({ path: 'ConfigMap m data.k0', to: `${'v'.repeat(80)}…` });
    expect(changes[5]).toEqual({ path: 'update 3 more fields of ConfigMap m' });
  });

  test('detects a removed field by the digest', () => {
    const [changed] = edge(desiredYaml.replace(', {name: B, value: "1"}', '')).diff(
      liveState(liveObjects),
      noPriorChanges,
    );
    expect(changed).toEqual({ path: 'update Deployment edge/d (manifest changed)' });
  });

  test('only creates objects that are not owned', () => {
    const state = liveState(withField('Deployment', 'spec/replicas', 5).filter(({ kind }) => kind !== 'Foo'));
    expect(edge(desiredYaml, false).diff(state, noPriorChanges)).toEqual([{ path: 'create Foo f' }]);
  });

  test('distinguishes objects by namespace and API group', () => {
    const one = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'm', namespace: 'a' } };
    const other = { ...one, metadata: { name: 'm', namespace: 'b' } };
    expect(edge([one]).diff(liveState(parseKubeObjects([other])), noPriorChanges)).toHaveLength(1);
    const foreign = { ...one, apiVersion: 'x.example.org/v1' };
    expect(edge([one, foreign]).diff(liveState(parseKubeObjects([one])), noPriorChanges)).toHaveLength(2);
  });
});

test('the digest ignores key order and server-managed fields', () => {
  const one = {
    apiVersion: 'v1',
    kind: 'X',
    metadata: { name: 'x', creationTimestamp: null },
    b: 1,
    a: { d: 1, c: 2 },
    status: {},
  };
  const same = { kind: 'X', a: { c: 2, d: 1 }, b: 1, apiVersion: 'v1', metadata: { name: 'x' } };
  const [first, second] = parseKubeObjects([one, same]).map(prepareForApply);
  expect(first?.metadata.annotations).toEqual(second?.metadata.annotations);
  expect(first).not.toHaveProperty('status');
});

test('compareObjects reports list items and lists of a different type', () => {
  const [desired, actual] = parseKubeObjects([
    { apiVersion: 'v1', kind: 'X', metadata: { name: 'x' }, env: [1], ports: [{ name: 'only' }] },
    { apiVersion: 'v1', kind: 'X', metadata: { name: 'x' }, env: ['1'], ports: 'none' },
  ]);
  if (desired === undefined || actual === undefined) throw new Error('unreachable');
  expect(compareObjects(desired, actual).map(({ path }) => path)).toEqual(['env[0]', 'ports']);
});

test.each([
  ['kind: [', 'is not valid YAML'],
  ['a: 1', 'not a Kubernetes object'],
  ['---\n---\n', 'contains no objects'],
  [`${desiredYaml}\n---\n${desiredYaml}`, 'contains Namespace edge twice'],
])('manifest refuses %j: %s', (documents, message) => {
  expect(() => edge(documents)).toThrow(message);
});

/** Installs a `kubectl` stub that stores applied objects and only knows a custom kind after its CRD is applied. */
async function cluster(): Promise<RunEnvironment & { log(): Promise<string>; dir: string }> {
  const dir = await tempDir();
  await mkdir(join(dir, 'bin'));
  const state = join(dir, 'state');
  await writeFile(
    join(dir, 'bin/kubectl'),
    `#!/bin/sh
case " $* " in
*' apply '*) echo "$*" >>${dir}/log; cat >${dir}/in; cat ${dir}/in >>${state};;
*' wait '*) echo "$*" >>${dir}/log;;
*' get '*)
  cat >${dir}/request
  if [ -e ${dir}/broken ]; then echo 'The connection to the server was refused' >&2; exit 1; fi
  if grep -q example.org ${dir}/request && ! grep -q CustomResourceDefinition ${state}; then
    echo 'error: no matches for kind "Foo" in version "example.org/v1"' >&2; exit 1
  fi
  if grep -q '"ConfigMap"' ${dir}/request && [ -e ${state} ]; then cat ${fixtures}/live-1.20.json; fi;;
esac
`,
    { mode: 0o755 },
  );
  return { path: [join(dir, 'bin')], dir, log: () => readFile(join(dir, 'log'), 'utf8') };
}

describe('manifest on a host', () => {
  test.each(shells)('applies and awaits CRDs first, and is idempotent, under %s', async (shell) => {
    const environment = await cluster();
    expect(await converge(shell, edge(), environment)).toHaveLength(7);
    expect((await environment.log()).trim().split('\n')).toEqual([
      `--kubeconfig ${kubeconfig} apply --server-side --force-conflicts --field-manager=konverge -f -`,
      `--kubeconfig ${kubeconfig} wait --for condition=established --timeout=60s crd/foos.edge.example.org`,
      `--kubeconfig ${kubeconfig} apply --server-side --force-conflicts --field-manager=konverge -f -`,
    ]);
    expect(await converge(shell, edge(), environment)).toEqual([]);
  });

  test('applies only the objects that differ', async () => {
    const environment = await cluster();
    const state = liveState(withField('Deployment', 'spec/replicas', 5));
    await edge().apply(localWriter('dash', environment), state, noPriorChanges);
    const sent: unknown = JSON.parse(await readFile(join(environment.dir, 'in'), 'utf8'));
    expect(sent).toMatchObject({ kind: 'List', items: [{ kind: 'Deployment', spec: { replicas: 0 } }] });
  });

  test('reports a change instead of failing if the cluster is unreachable', async () => {
    const environment = await cluster();
    await writeFile(join(environment.dir, 'broken'), '');
    const changes = edge().diff(await probeOn('dash', edge(), environment), noPriorChanges);
    expect(changes).toEqual([
      {
        path: 'apply 7 objects (The connection to the server was refused)',
        dependsOn: 'the cluster state',
      },
    ]);
    await edge().apply(localWriter('dash', environment), { problem: 'x', objects: [] }, noPriorChanges);
    expect(await environment.log()).toContain('wait');

    const withoutKubeconfig = manifest('edge', { kubeconfig: '/nonexistent', documents: desiredYaml });
    expect((await probeOn('dash', withoutKubeconfig, environment)).problem).toBe('/nonexistent is missing');
    const without = await probeOn('dash', edge(), { wrap: ['/usr/bin/env', 'PATH=/nonexistent'] }).catch(
      () => undefined,
    );
    expect(without).toBeUndefined();
  });

  test('reports a missing kubectl and fails on empty output', () => {
    expect(edge().probe.parse(Buffer.from('kubectl is not installed\n')).problem).toBe('kubectl is not installed');
    expect(() => edge().probe.parse(Buffer.from(''))).toThrow('the probe printed nothing');
  });
});

test('parseKubeObjects reads YAML scalars as kubectl does', () => {
  const text = 'apiVersion: v1\nkind: Pod\nmetadata: { name: a }\nspec: { hostPID: yes, defaultMode: 0644 }\n';
  expect(parseKubeObjects(text)[0]?.['spec']).toEqual({ hostPID: true, defaultMode: 0o644 });
});

test('parseKubeObjects skips null and undefined documents', () => {
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  expect(parseKubeObjects([null, map, undefined])).toEqual([map]);
});
