/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [cluster/features/addons, kube/addons, kube/helm, kube/manifests, roles/helm]
proves:
  Add-ons: cluster with stubs
*/

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { statusSchema } from '../../cluster/core/status.ts';
import { startCluster } from '../e2e/cluster.ts';
import { changed, env, playbook, playbookArgs, predictedChanges, type SiteRun, ssh } from '../e2e/site.ts';
import { writeSampleAddon } from '../lab/addons.ts';
import { mirror } from '../lab/layout.ts';

// A chart, a manifest and a kustomization on a new one-machine cluster.

const folder = mkdtempSync(join(tmpdir(), 'konverge-addons-'));
const inventory = ['--inventory', 'test/lab/variants/shape.ts'];
const namespace = 'addons-test';
const kinds = ['chart', 'manifest', 'kustomization'] as const;
const nameOf = (kind: string): string => `my-${kind}`;

function withAddons(settings: (kind: (typeof kinds)[number]) => object): readonly string[] {
  const addons = Object.fromEntries(kinds.map((kind) => [nameOf(kind), settings(kind)]));
  writeFileSync(join(folder, 'vars.yaml'), JSON.stringify({ addons }));
  return [...inventory, '-e', `@${join(folder, 'vars.yaml')}`];
}

const present = (text: string): readonly string[] =>
  withAddons((kind) => ({ ...writeSampleAddon(folder, nameOf(kind), kind, { text }), namespace }));

const run = (name: string, ...args: readonly string[]): SiteRun => playbook(`playbooks/${name}.ts`, ...args);
const kubectl = (args: string): string => ssh('xn01', `kubectl -n ${namespace} ${args}`).trim();
const texts = (): string =>
  kubectl(`get configmaps ${kinds.map(nameOf).join(' ')} -o 'jsonpath={.items[*].data.text}'`);

function status(args: readonly string[]) {
  const { stdout } = spawnSync(process.execPath, playbookArgs('playbooks/status.ts', args), {
    encoding: 'utf8',
    env: env(),
  });
  const { findings, addons = [] } = statusSchema.parse(JSON.parse(stdout));
  const isOurs = (text: string): boolean => kinds.some((kind) => text.includes(nameOf(kind)));
  return {
    findings: findings.filter(({ area, message }) => area === 'addon' && isOurs(message)),
    addons: addons.filter(({ name }) => isOurs(name)),
  };
}

/** Kills site as soon as it has reported a change that matches. */
async function killAfter(args: readonly string[], pattern: RegExp): Promise<void> {
  const child = spawn(process.execPath, playbookArgs('playbooks/site.ts', args), { env: env() });
  createInterface(child.stdout).on('line', (line) => {
    if (line.includes('"status":"changed"') && pattern.test(line)) child.kill('SIGKILL');
  });
  expect(await once(child, 'exit')).toEqual([null, 'SIGKILL']);
}

beforeAll(() => startCluster({ controlPlane: ['xn01'] }));

afterAll(() => rmSync(folder, { recursive: true }));

test('a killed installation is completed, and the next run changes nothing', async () => {
  const args = [...present('one'), '--tags', 'addons'];
  await killAfter(args, /"kind":"addon","id":"my-manifest"/);
  expect(run('site', ...args)).toMatchObject({ code: 0, failures: [] });
  expect(texts()).toBe('one one one');
  expect(ssh('xn01', `helm list -q -n ${namespace}`).trim()).toBe('my-chart');
  expect(changed(run('site', ...args))).toEqual([]);
  expect(status(present('one'))).toEqual({
    findings: [],
    addons: kinds.map((kind) => ({ name: nameOf(kind), installed: true, healthy: true })),
  });
});

test('a tag selects one add-on, and --check predicts the others', () => {
  const args = present('two');
  expect(run('site', ...args, '--tags', 'my-manifest').code).toBe(0);
  expect(texts()).toBe('one two one');
  const { certain, dependent } = predictedChanges(run('site', ...args, '--tags', 'addons', '--check'));
  const applied = changed(run('upgrade', ...args, '--tags', 'addons'));
  expect(applied).toEqual(expect.arrayContaining([...certain]));
  expect([...certain, ...dependent]).toEqual(expect.arrayContaining([...applied]));
  expect(texts()).toBe('two two two');
});

test('verify and status report deleted workloads, and site restores them', () => {
  const args = present('two');
  kubectl('delete deployment my-chart my-kustomization');
  const errors = status(args).findings.filter(({ severity }) => severity === 'error');
  expect(errors.map(({ message }) => message.split(' ')[1])).toEqual(['my-chart', 'my-kustomization']);
  expect(run('verify', ...args, '--tags', 'addons', '-e', 'verify.seconds=1').failures).toMatchObject([
    { error: { code: 'Refused', message: expect.stringContaining('my-chart') } },
  ]);
  expect(run('site', ...args, '--tags', 'addons')).toMatchObject({ code: 0, failures: [] });
});

test('a manifest whose pod cannot start fails with the reason', () => {
  const image = `${mirror.registry}/missing:1`;
  const args = withAddons((kind) => ({
    ...writeSampleAddon(folder, nameOf(kind), kind, { image }),
    namespace,
    timeout: 10,
  }));
  const { failures, stdout } = run('site', ...args, '--tags', 'my-manifest');
  expect(failures).toMatchObject([{ error: { code: 'TimedOut' } }]);
  expect(stdout).toMatch(/ErrImagePull|ImagePullBackOff/);
});

test('a killed removal is completed, and keeps the namespace', async () => {
  const args = [...withAddons(() => ({ state: 'absent' })), '--tags', 'addons'];
  await killAfter(args, /"id":"objects of my-manifest"/);
  expect(run('site', ...args)).toMatchObject({ code: 0, failures: [] });
  expect(kubectl('get deployments,services -o name')).toBe('');
  expect(ssh('xn01', `helm list -q -n ${namespace}`).trim()).toBe('');
  expect(changed(run('site', ...args))).toEqual([]);
  expect(kubectl(`delete namespace ${namespace} --wait=false`)).toContain('deleted');
});
