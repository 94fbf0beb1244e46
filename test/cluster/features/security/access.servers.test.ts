/* evidence
needs: no lab
covers: [cluster/features/security, commands/kubeconfig, roles/pod-security-preflight]
proves:
  Pod Security and OIDC: API server
*/

// Pod Security, OIDC and user kubeconfigs against a real API server, controller manager and OIDC issuers.

import { execFile, spawn } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { podSecurityStep } from '../../../../cluster/features/security/index.ts';
import type { ClusterVars } from '../../../../cluster/vars.ts';
import { kubeconfigCommand } from '../../../../commands/kubeconfig/index.ts';
import { fakeFacts, host, realHosts } from '../../../../entries/testing.ts';
import { runProbe } from '../../../../lib/engine/results.ts';
import { createPodSchema, findViolations } from '../../../../roles/pod-security-preflight/standards.ts';
import { admits, reviewToken, startApiServerWith, varsWith } from '../../../support/access-server.ts';
import { type ApiServer, freePorts, installClusterPrograms } from '../../../support/api-server.ts';
import { type OidcIssuer, startOidcIssuer } from '../../../support/oidc-issuer.ts';
import { sessionOn } from '../../../support/resource-harness.ts';
import { privileged, samplePod, samplePods } from '../../../support/sample-pods.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 240_000 });

const root = mkdtempSync(join(tmpdir(), 'konverge-access-test-'));
const auditLog = join(root, 'audit.log');
let server: ApiServer;
let vars: ClusterVars;
let issuers: { readonly staff: OidcIssuer; readonly partners: OidcIssuer };
let programs: string;

const createNamespace = (name: string, enforce?: string, version?: string) => {
  const labels = {
    'pod-security.kubernetes.io/enforce': enforce,
    'pod-security.kubernetes.io/enforce-version': version,
  };
  return server.call('POST', '/api/v1/namespaces', { metadata: { name, labels } });
};

beforeAll(async () => {
  issuers = { staff: await startOidcIssuer(), partners: await startOidcIssuer() };
  const { staff, partners } = issuers;
  const oidc = [
    { issuer: staff.url, ca: staff.ca, audiences: ['kubectl', 'no'], usernameClaim: 'email' },
    {
      issuer: partners.url,
      ca: partners.ca,
      audiences: ['kubectl'],
      usernamePrefix: '',
      groupsClaim: 'teams',
      requiredClaims: { hd: 'example.test' },
      rules: [{ expression: 'claims.exp - claims.iat <= 3600.0', message: 'lives too long' }],
    },
  ];
  const podSecurity = { exemptions: { namespaces: ['no', 'kube-system'], runtimeClasses: ['kata'] } };
  const security = { oidc, podSecurity };
  server = await startApiServerWith(varsWith({ security: { ...security, audit: true } }), auditLog);
  const admin = readFileSync(server.kubeconfig, 'utf8');
  vars = varsWith({ security, cluster: { apiPort: Number(/127\.0\.0\.1:(\d+)/.exec(admin)?.[1]) } });
  programs = (await installClusterPrograms()).kubernetes;
  mkdirSync(join(root, 'etc/kubernetes/pki'), { recursive: true });
  cpSync(server.kubeconfig, join(root, 'etc/kubernetes/admin.conf'));
  cpSync(join(dirname(server.kubeconfig), 'cert'), join(root, 'etc/kubernetes/pki/apiserver.crt'));
});

afterAll(async () => {
  await server.stop();
  await Promise.all(Object.values(issuers).map((issuer) => issuer.stop()));
  rmSync(root, { recursive: true });
});

/** A control-plane node, whose scripts see the server's credentials in /etc/kubernetes. */
const node = () => ({ ...host('cp1', '127.0.0.1', 'controlPlane'), vars });
const overlay = 'mount -t overlay overlay -o "lowerdir=$0:/etc" /etc && exec "$@"';
const session = () =>
  sessionOn(
    'dash',
    { path: [programs], env: { HOME: root }, wrap: ['unshare', '-m', 'sh', '-c', overlay, join(root, 'etc')] },
    'cp1',
  );

describe('Pod Security', () => {
  test('a privileged pod is refused outside the exemptions', async () => {
    await createNamespace('no');
    const pod = samplePod('app', privileged);
    const verdicts = ['default', 'kube-system', 'no'].map((namespace) => admits(server, namespace, pod));
    expect(await Promise.all(verdicts)).toEqual([false, true, true]);
  });

  test.each([
    ['baseline', 34],
    ['baseline', 28],
    ['restricted', 34],
  ] as const)('konverge and the API server refuse the same pods at the level %s of v1.%i', async (level, minor) => {
    const namespace = `${level}-${minor}`;
    await createNamespace(namespace, level, `v1.${minor}`);
    const schema = createPodSchema();
    const [ours, theirs]: [string[], string[]] = [[], []];
    for (const pod of samplePods) {
      // konverge reads pods with the defaults of the API server.
      const stored = await server.call('POST', '/api/v1/namespaces/kube-system/pods?dryRun=All', pod);
      const { metadata, spec } = z.object({ metadata: z.looseObject({}), spec: z.unknown() }).parse(stored);
      if (findViolations(schema.parse({ ...metadata, spec }), { level, minor }).length > 0)
        ours.push(pod.metadata.name);
      if (!(await admits(server, namespace, pod))) theirs.push(pod.metadata.name);
    }
    expect(ours).toEqual(theirs);
    expect(theirs.length).toBeGreaterThan(15);
  });

  test('--check names every running pod that would be refused, and a real run reads nothing', async () => {
    const create = (namespace: string, pod: object) => server.call('POST', `/api/v1/namespaces/${namespace}/pods`, pod);
    await server.call('POST', '/api/v1/namespaces/kube-system/configmaps', { metadata: { name: 'kubeadm-config' } });
    await server.call('POST', '/apis/node.k8s.io/v1/runtimeclasses', { metadata: { name: 'kata' }, handler: 'kata' });
    for (const name of ['labelled', 'shop']) await createNamespace(name, 'privileged');
    for (const name of ['labelled', 'kube-system']) await create(name, samplePod('agent', privileged));
    for (const name of ['a', 'b', 'done']) await create('shop', samplePod(name, privileged));
    await create('shop', samplePod('c', { annotations: { note: 'a\tb\nc' }, spec: { hostPID: true } }));
    await create('shop', samplePod('good'));
    await create('shop', samplePod('sandboxed', { ...privileged, spec: { runtimeClassName: 'kata' } }));
    await server.call('PATCH', '/api/v1/namespaces/shop/pods/done/status', { status: { phase: 'Succeeded' } });
    const hosts = realHosts([node()], async (view) => ({
      host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
      session: session(),
      facts: fakeFacts(view),
    }));
    const notes = async (check: boolean) => (await hosts.run(podSecurityStep, 'cp1', { check })).notes;
    expect(await notes(true)).toEqual([expect.stringContaining('none')]);
    const labels = { 'pod-security.kubernetes.io/enforce': null };
    await server.call('PATCH', '/api/v1/namespaces/shop', { metadata: { labels } });
    expect(await notes(true)).toEqual([
      expect.stringMatching(/baseline .* shop \(privileged\): a, b$/),
      expect.stringMatching(/baseline .* shop \(host namespaces\): c$/),
      expect.stringContaining('exemptions.namespaces'),
    ]);
    expect(await notes(false)).toEqual([]);
  });
});

describe('OIDC', () => {
  const ada = { aud: 'kubectl', email: 'ada@example.test', groups: ['ops'] };
  const bob = { aud: 'kubectl', sub: 'bob', hd: 'example.test' };

  test.each([
    ['staff', ada, ['oidc:ada@example.test', 'oidc:ops']],
    ['staff', { ...ada, aud: 'no', groups: ['system:masters'] }, ['oidc:ada@example.test', 'oidc:system:masters']],
    ['partners', bob, ['bob']],
    ['partners', { ...bob, teams: ['qa'] }, ['bob', 'qa']],
  ] as const)('a token of %s with %j logs in', async (name, claims, user) => {
    const token = await issuers[name].token(claims);
    await vi.waitFor(async () => expect(await reviewToken(server, token)).toEqual(user), {
      timeout: 60_000,
      interval: 500,
    });
  });

  test.each([
    ['staff', { ...ada, aud: 'other' }],
    ['staff', { ...ada, email_verified: false }],
    ['staff', { ...ada, exp: 1 }],
    ['partners', { ...bob, hd: 'other.test' }],
    ['partners', { ...bob, iat: 1 }],
    ['partners', { ...bob, sub: 'system:kube-scheduler' }],
    ['partners', { ...bob, sub: 'kube-apiserver-kubelet-client' }],
    ['partners', { ...bob, sub: 'kubernetes-super-admin' }],
    ['partners', { ...bob, teams: ['qa', 'system:masters'] }],
    ['partners', { ...bob, teams: ['kubeadm:cluster-admins'] }],
  ] as const)('a token of %s with %j is rejected', async (name, claims) => {
    expect(await reviewToken(server, await issuers[name].token(claims))).toBeUndefined();
  });
});

describe('konverge kubeconfig', () => {
  async function kubeconfig(options: object, json = true) {
    const reader = {
      inventory: [node()],
      hosts: [node()],
      groups: new Map(),
      folder: root,
      json,
      read: <State>(_host: string, probe: Parameters<typeof runProbe<State>>[1]) => runProbe(session(), probe),
      check: () => Promise.reject(new Error('not used')),
    };
    const { text, exitCode } = await kubeconfigCommand.look(reader, kubeconfigCommand.flags.parse(options));
    if (exitCode !== 0) throw new Error(`exit code ${exitCode}: ${text}`);
    return text;
  }

  async function whoami(file: string, context: string): Promise<readonly string[]> {
    const args = ['--kubeconfig', file, '--context', context, 'auth', 'whoami', '-o', 'jsonpath={.status.userInfo}'];
    const env = { HOME: root, PATH: `${root}:${programs}:/usr/bin:/bin` };
    const { stdout } = await promisify(execFile)('kubectl', args, { env });
    const { username, groups } = z
      .object({ username: z.string(), groups: z.array(z.string()) })
      .parse(JSON.parse(stdout));
    return [username, ...groups.filter((name) => name !== 'system:authenticated').toSorted()];
  }

  const requests = async () =>
    z
      .object({ items: z.array(z.unknown()) })
      .parse(await server.call('GET', '/apis/certificates.k8s.io/v1/certificatesigningrequests')).items;

  beforeAll(() => {
    const dir = dirname(server.kubeconfig);
    // Under its own name, the restore tests would take it for a control plane that has not stopped.
    const alias = join(root, 'test-signer');
    symlinkSync(join(programs, 'kube-controller-manager'), alias);
    const flags = `--kubeconfig=admin.conf --controllers=csrsigning --leader-elect=false --secure-port=0
      --cluster-signing-cert-file=cert --cluster-signing-key-file=key --cluster-signing-duration=30h`.split(/\s+/);
    const signer = spawn('setpriv', ['--pdeathsig', 'KILL', alias, ...flags], { cwd: dir, stdio: 'ignore' });
    return () => void signer.kill('SIGKILL');
  });

  test("a named user gets a certificate once, and the administrator's entries stay", async () => {
    const merge = join(root, 'merged');
    const user = "Zoë O'Neil+$(id)";
    const options = { user, groups: 'dev, on=call,dev', lifetime: '8h', merge };
    await kubeconfig({ merge });
    const before = parse(readFileSync(merge, 'utf8'));
    expect(JSON.parse(await kubeconfig({ ...options, check: true })).changed).toEqual([merge]);
    expect(await requests()).toEqual([]);

    const result = JSON.parse(await kubeconfig(options));
    expect(result).toMatchObject({ context: `${user}@kubernetes`, user, groups: ['dev', 'on=call'], changed: [merge] });
    expect((Date.parse(result.expires) - Date.now()) / 3_600_000).toBeCloseTo(8, 0);
    expect(await whoami(merge, result.context)).toEqual([user, 'dev', 'on=call']);
    const after = parse(readFileSync(merge, 'utf8'));
    for (const key of ['clusters', 'users', 'contexts']) expect(after[key][0]).toEqual(before[key][0]);
    expect(after['current-context']).toBe('kubernetes');

    expect(await kubeconfig(options, false)).toMatch(/^unchanged.*cannot be revoked.*create clusterrolebinding/s);
    expect(await requests()).toHaveLength(1);
    for (const change of [{ groups: 'dev' }, { lifetime: '1h' }, { lifetime: '1d' }])
      expect(JSON.parse(await kubeconfig({ ...options, ...change, check: true })).changed).toEqual([merge]);
  });

  test("the user's own file has no admin credentials, and a shortened lifetime is reported", async () => {
    expect(await kubeconfig({ user: '../eve', lifetime: '30d' }, false)).toContain('shorter than requested');
    const file = join(root, 'kubeconfig-.._eve');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(parse(readFileSync(file, 'utf8')).users).toEqual([expect.objectContaining({ name: '../eve@kubernetes' })]);
    expect(readFileSync(file, 'utf8')).not.toContain(readFileSync(join(dirname(server.kubeconfig), 'key'), 'base64'));
    await expect(kubeconfig({ user: 'ada', output: file })).rejects.toMatchObject({ code: 'BadInput' });
  });

  test('nothing is written if the API server does not answer', async () => {
    const running = vars;
    onTestFinished(() => void (vars = running));
    const [apiPort] = await freePorts(1);
    vars = varsWith({ cluster: { apiPort } });
    await expect(kubeconfig({ user: 'late' }, false)).rejects.toThrow(
      /exit code 2: .*cp1: no certificate was issued: .*refused/s,
    );
    expect(existsSync(join(root, 'kubeconfig-late'))).toBe(false);
  });

  test('with --oidc, kubectl logs in through a stub of kubelogin', async () => {
    const { url, ca, token } = issuers.staff;
    const status = { token: await token({ aud: 'kubectl', email: 'ada@example.test' }) };
    const credential = JSON.stringify({
      apiVersion: 'client.authentication.k8s.io/v1',
      kind: 'ExecCredential',
      status,
    });
    const stub = `#!/bin/sh\necho "$@" >${root}/args\necho '${credential}'\n`;
    writeFileSync(join(root, 'kubectl-oidc_login'), stub, { mode: 0o755 });
    await expect(kubeconfig({ oidc: true })).rejects.toMatchObject({ code: 'BadInput' });
    const { file, context } = JSON.parse(await kubeconfig({ oidc: true, issuer: url }));
    expect(await whoami(file, context)).toEqual(['oidc:ada@example.test']);
    expect(readFileSync(join(root, 'args'), 'utf8').trim().split(' ')).toEqual([
      'get-token',
      `--oidc-issuer-url=${url}`,
      '--oidc-client-id=kubectl',
      '--oidc-extra-scope=email',
      `--certificate-authority-data=${btoa(ca)}`,
    ]);
    expect(JSON.parse(await kubeconfig({ issuer: url })).changed).toEqual([]);
  });
});

test('the audit log has the body of each certificate request', () => {
  const created = readFileSync(auditLog, 'utf8')
    .split('\n')
    .filter((line) => line.includes('"verb":"create"') && line.includes('"resource":"certificatesigningrequests"'));
  const event = z.object({ requestObject: z.object({ spec: z.object({ request: z.string() }) }) });
  const bodies = created.map((line) => atob(event.parse(JSON.parse(line)).requestObject.spec.request).split('\n')[0]);
  expect(new Set(bodies)).toEqual(new Set(['-----BEGIN CERTIFICATE REQUEST-----']));
});
