/* evidence
needs: production cluster
covers:
  [cluster/features/security, commands/kubeconfig, kube/control-plane, playbooks/kubeconfig.ts,
   roles/control-plane-config, roles/pod-security-preflight]
proves:
  Pod Security and OIDC: cluster with stubs
  Kubeconfig for a named user: cluster with stubs
*/

// Pod Security and OIDC, turned on in one run on a running cluster, and a kubeconfig for a named user.

import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { expectConverged, kubectlIn, run, useShape } from '../e2e/cluster.ts';
import { busyboxImage, network } from '../lab/layout.ts';
import { addressIn, type Shape } from '../lab/shape.ts';
import { installClusterPrograms } from '../support/api-server.ts';
import { type OidcIssuer, startOidcIssuer } from '../support/oidc-issuer.ts';
import { applyVars, productionCluster, productionShape } from './production-cluster.ts';

const execute = promisify(execFile);
const folder = mkdtempSync(join(tmpdir(), 'konverge-access-'));
const adaFile = join(folder, 'ada');
const [legacy, exempt] = ['access-legacy', 'access-exempt'];
const enforce = 'pod-security.kubernetes.io/enforce';
let shape: Shape;
let issuer: OidcIssuer;
let program: string;

const admin = (...args: readonly string[]): string => kubectlIn(shape, args);

/** Runs kubectl on this machine. It must not block, because the issuer runs in this process. */
const kubectl = async (...args: readonly string[]): Promise<string> =>
  (await execute(program, args, { env: { HOME: folder } })).stdout.trim();

const servers = (): readonly string[] =>
  shape.controlPlane.map((name) => `--server=https://${addressIn(shape, name)}:6443`);

const runPrivileged = (namespace: string, name: string, ...more: readonly string[]): string =>
  admin('run', name, '-n', namespace, '--privileged', `--image=${busyboxImage}`, ...more, '--', 'sleep', '3600');

const deleteObjects = (): string =>
  admin('delete', '--ignore-not-found', `namespace/${legacy}`, `namespace/${exempt}`, 'clusterrolebinding/access-test');

beforeAll(async () => {
  shape = productionCluster();
  program = join((await installClusterPrograms()).kubernetes, 'kubectl');
  issuer = await startOidcIssuer(network.gateway);
  deleteObjects();
  admin('create', 'clusterrolebinding', 'access-test', '--clusterrole=view', '--group=dev', '--group=oidc:ops');
  for (const name of [legacy, exempt]) admin('create', 'namespace', name);
});

afterAll(async () => {
  rmSync(folder, { recursive: true });
  deleteObjects();
  await issuer.stop();
});

test('a named user gets a certificate with the rights of its group only', async () => {
  const flags = ['--user', 'ada', '--groups', 'dev', '--lifetime', '1h', '--output', adaFile];
  const { stdout } = await execute(process.execPath, [
    '--import',
    'tsx',
    'playbooks/kubeconfig.ts',
    ...useShape(shape),
    ...flags,
  ]);
  expect(stdout).toContain('cannot be revoked');
  expect(await kubectl('--kubeconfig', adaFile, 'get', 'namespace', exempt, '-o', 'name')).toBe(`namespace/${exempt}`);
  await expect(kubectl('--kubeconfig', adaFile, 'get', 'secrets')).rejects.toThrow('User "ada" cannot list');
});

test('--check lists the pods that would be refused, and one run turns both settings on', () => {
  // An earlier test may have turned Pod Security on.
  admin('label', 'namespace', legacy, exempt, `${enforce}=privileged`);
  for (const name of ['one', 'two'])
    runPrivileged(legacy, name, '--overrides={"spec":{"terminationGracePeriodSeconds":0}}');
  admin('label', 'namespace', legacy, exempt, `${enforce}-`);
  const oidc = [{ issuer: issuer.url, ca: issuer.ca, audiences: ['kubectl'] }];
  const changes = { security: { oidc, podSecurity: { exemptions: { namespaces: [exempt] } } } };
  const { stdout } = run(productionShape(changes), 'site', '--check');
  expect(stdout.match(/pods in access-legacy \(privileged\): one, two/g)).toHaveLength(1);
  applyVars(changes);
  shape = productionShape();
  expectConverged(shape);
});

test('every API server refuses a privileged pod outside the exemptions', () => {
  for (const server of servers()) {
    const dryRun = (namespace: string) => runPrivileged(namespace, 'new', server, '--dry-run=server');
    expect(() => dryRun(legacy)).toThrow('violates PodSecurity "baseline:latest"');
    for (const namespace of [exempt, 'kube-system']) expect(dryRun(namespace)).toContain('created');
  }
  expect(admin('get', 'pods', '-n', legacy, '-o', 'jsonpath={.items[*].status.phase}')).toBe('Running Running');
});

test('a token of the issuer logs in at every API server', async () => {
  const file = join(folder, 'oidc');
  await execute(process.execPath, [
    '--import',
    'tsx',
    'playbooks/kubeconfig.ts',
    ...useShape(shape),
    '--oidc',
    '--output',
    file,
  ]);
  const claims = { aud: 'kubectl', sub: 'bob', groups: ['ops'] };
  for (const server of servers()) {
    // A token takes precedence over the kubeconfig's login plugin.
    const withToken = async (changes: object, ...args: readonly string[]) =>
      kubectl('--kubeconfig', file, server, `--token=${await issuer.token({ ...claims, ...changes })}`, ...args);
    await vi.waitFor(() => withToken({}, 'get', 'namespace', exempt), { timeout: 90_000, interval: 3000 });
    await expect(withToken({}, 'get', 'secrets')).rejects.toThrow('User "oidc:bob" cannot list');
    await expect(withToken({ aud: 'other' }, 'get', '--raw', '/api')).rejects.toThrow('must be logged in');
  }
});
