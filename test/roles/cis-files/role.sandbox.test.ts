import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { kubeletConfigurationsProbe, processProbe } from '../../../cluster/features/cis/facts.ts';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { assertKubeletsVerifiable, unverifiedKubeletsProbe } from '../../../kube/kubelet/serving-trust.ts';
import { defineRole, type Probe, z } from '../../../lib/index.ts';
import { fileListingProbe, listCorrections } from '../../../roles/cis-files/files.ts';
import { kubeletServing } from '../../../roles/kubelet-serving/index.ts';
import { answerByName } from '../../support/named-probes.ts';
import { converge, runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const api = { address: '127.0.0.1', port: 1 };

/** Starts a stub: a shell that waits, with this name and these arguments on its command line. */
async function startStub(argv0: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<number> {
  const child = spawn('/bin/dash', ['-c', 'read line', 'stub', ...args], { argv0, env });
  onTestFinished(() => void child.kill());
  await once(child, 'spawn');
  return child.pid ?? 0;
}

/** Finds the given stubs, which must not bear the names that other tests look for. Only kube-proxy is really looked up. */
function stubPgrep(pids: Readonly<Record<string, number>>): string {
  const cases = Object.entries(pids).map(([name, pid]) => `*'?${name}('*) echo ${pid} ;;`);
  return `case "$*" in ${cases.join(' ')} *kube-proxy*) exec /usr/bin/pgrep "$@" ;; *) exit 1 ;; esac`;
}

async function read<T>(shell: Shell, probe: Probe<T>, stubs: Readonly<Record<string, string>>, root?: string) {
  const script = root === undefined ? probe.script : rebaseScript(root, probe.script);
  const { code, stdout, stderr } = await runOn(shell, script, { path: [await stubCommands(stubs)] });
  if (code !== 0) throw new Error(`exit ${code}: ${stderr.toString()}`);
  return { state: probe.parse(stdout), stdout: stdout.toString() };
}

test.each([
  [
    'identity',
    '- resources:\n  - configmaps\n  providers:\n  - aescbc: {}\n- resources:\n  - secrets\n  providers:\n  - identity: {}',
  ],
  ['identity', '- resources: [sealedsecrets.bitnami.com, "*.apps"]\n  providers: [{ aescbc: {} }]'],
  ['kms', "- providers: [{ identity: {} }]\n  resources: [events]\n- providers: [{ kms: {} }]\n  resources: ['*.*']"],
  ['aescbc', '- resources:\n  - pods\n  - secrets\n  providers:\n  - aescbc: {}\n  - identity: {}'],
])('the provider for Secrets is %s in %j', async (expected, entries) => {
  const root = await createFileTree({ 'keys.yaml': `resources:\n${entries}\nkind: EncryptionConfiguration\n` });
  const server = await startStub('stub', [`--encryption-provider-config=${root}/keys.yaml`]);
  const { state } = await read('dash', processProbe(), { pgrep: stubPgrep({ 'kube-apiserver': server }) });
  expect(state.encryptionProvider).toBe(expected);
});

describe.each(shells)('%s', (shell) => {
  test('reads command lines and the files that they name, but no key or password', async () => {
    const root = await createFileTree({
      'keys.yaml':
        '# providers:\nresources:\n- resources: [secrets]\n  providers:\n  - secretbox:\n      keys: [{ secret: c2VjcmV0 }]\n',
      'proxy config': 'kind: KubeProxyConfiguration\n',
    });
    await startStub('tail', ['kube-proxy', '--config=/decoy']);
    await startStub('/usr/local/bin/kube-proxy', ['--config', join(root, 'proxy config')]);
    const pgrep = stubPgrep({
      'kube-apiserver': await startStub('stub', [
        `--encryption-provider-config=${root}/keys.yaml`,
        '--authorization-config=/none',
      ]),
      etcd: await startStub('stub', ['--cert-file=a'], { ETCD_AUTO_TLS: 'true', ETCD_PASSWORD: 'hunter2' }),
    });
    const { state, stdout } = await read(shell, processProbe(), { pgrep });
    expect([...state.flags.keys()]).toEqual(['kube-apiserver', 'etcd', 'kube-proxy']);
    expect(state.flags.get('etcd')?.boolean('auto-tls')).toBe(true);
    expect(state).toMatchObject({
      encryptionProvider: 'secretbox',
      authorizationConfig: undefined,
      kubeProxyConfig: 'kind: KubeProxyConfiguration\n',
    });
    const decoded = stdout.split(/\s/).map((word) => Buffer.from(word, 'base64').toString());
    expect(decoded.join()).not.toMatch(/c2VjcmV0|hunter2/);
  });

  test('a failing pgrep fails the probe', async () => {
    await expect(read(shell, processProbe(), { pgrep: 'exit 2' })).rejects.toThrow('exit 1');
  });

  test('takes only excess permissions away, once, and keeps modification times', async () => {
    const modes: Readonly<Record<string, readonly [before: number, after: number]>> = {
      'var/lib/kubelet/config.yaml': [0o644, 0o600],
      'etc/kubernetes/admin.conf': [0o440, 0o400],
      'etc/kubernetes/pki/ca.crt': [0o666, 0o644],
      'etc/kubernetes/pki/etcd/a b.key': [0o744, 0o600],
      'units/kubelet.service': [0o644, 0o600],
      'units/10-kubeadm.conf': [0o644, 0o600],
      'units/20-own.conf': [0o644, 0o644],
      'data/member': [0o644, 0o644],
      data: [0o755, 0o700],
    };
    const root = await createFileTree(
      Object.fromEntries(
        Object.keys(modes)
          .slice(0, -1)
          .map((path) => [path, '']),
      ),
    );
    for (const [path, [mode]] of Object.entries(modes)) chmodSync(join(root, path), mode);
    for (const path of ['etc/kubernetes/pki/ca.crt', 'data']) chownSync(join(root, path), 65_534, 65_534);
    const stubs = {
      pgrep: stubPgrep({ etcd: await startStub('stub', [`--data-dir=${root}/data`]) }),
      systemctl: `cd ${root}/units; echo $PWD/kubelet.service; echo $PWD/*.conf`,
    };
    const corrections = async () => listCorrections((await read(shell, fileListingProbe(), stubs, root)).state);
    const stat = (path: string) => statSync(join(root, path));
    const { mtimeMs } = stat('var/lib/kubelet/config.yaml');
    for (const resource of await corrections()) await converge(shell, resource);
    expect(Object.keys(modes).map((path) => stat(path).mode & 0o777)).toEqual(
      Object.values(modes).map(([, mode]) => mode),
    );
    expect([stat('etc/kubernetes/pki/ca.crt').uid, stat('data').uid]).toEqual([0, 65_534]);
    expect(stat('var/lib/kubelet/config.yaml').mtimeMs).toBe(mtimeMs);
    expect(await corrections()).toEqual([]);
  });

  test('leaves out a kubelet that does not return its configuration', async () => {
    const kubectl = `case "$*" in *readyz*) ;; */a/proxy*) echo '{"kubeletconfig":{"maxPods":1}}' ;; */b/proxy*) echo '{}' ;; *) exit 1 ;; esac`;
    const { state } = await read(shell, kubeletConfigurationsProbe(['a', 'b', 'c'], api), { kubectl, curl: 'exit 7' });
    expect([...state]).toEqual([['a', { maxPods: 1 }]]);
  });

  test('lists the Nodes without a certificate of the cluster CA', async () => {
    const kubectl = "printf 'a 10.0.0.1 fd00::1\\nb 10.0.0.2\\nc fd00::3\\nd \\n'";
    const curl = 'case "$*" in *//10.0.0.1:10250/* | *"//[fd00::3]:10250/"*) ;; *) exit 60 ;; esac';
    expect((await read(shell, unverifiedKubeletsProbe(api), { kubectl, curl })).state).toEqual(['b', 'd']);
  });
});

describe('the API server starts to verify kubelets', () => {
  const verifying = '- --kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt\n';

  test.each([
    ['not while one lacks a certificate', '', verifying, 'wn01\n', false, 'Refused'],
    ['once all have one', '', verifying, '', false, undefined],
    ['under --check', '', verifying, 'wn01\n', true, undefined],
    ['and goes on with a node down', verifying, verifying, 'wn01\n', false, undefined],
    ["with the operator's own CA", '', verifying.replace('ca.crt', 'own.crt'), 'wn01\n', false, undefined],
  ])('%s', async (_, current, desired, unverified, check, code) => {
    const role = defineRole({
      name: 'guard',
      vars: z.strictObject({}),
      run: (context) => assertKubeletsVerifiable(context, { current, desired }, api),
    });
    const hosts = fakeHosts({
      hosts: [host('mn01', '10.0.0.11', 'controlPlane')],
      state: {},
      answer: () => unverified,
    });
    const outcome = await hosts.run(role({}), 'mn01', { check }).then(
      () => undefined,
      (error: unknown) => z.object({ code: z.string() }).parse(error).code,
    );
    expect(outcome).toBe(code);
  });
});

describe('approval of serving certificates', () => {
  const nodes = [{ name: 'wn01', address: '10.0.0.100' }];
  const [controlPlane, worker] = [host('mn01', '10.0.0.11', 'controlPlane'), host('wn01', '10.0.0.100', 'workers')];

  /** The stub control-plane node reports the worker as unsigned if it is asked to wait for it. */
  const cluster = (workerSays: string) =>
    fakeHosts({
      hosts: [controlPlane, worker],
      state: { packages: [] },
      answer: answerByName({
        'lacks-serving-certificate': workerSays,
        'api-state': 'api ready\nconfigured\n',
        'serving-certificates': (_, script) => (script.includes('list_unsigned wn01=') ? 'unsigned wn01\n' : ''),
        'unexpected-requests': '',
      }),
    });

  test.each([
    ['a worker without one gets it through the control plane', 'unsigned\n', 1],
    ['a worker with one changes nothing', '', 0],
  ])('%s', async (_, workerSays, count) => {
    const { appliedChanges } = await cluster(workerSays).run(kubeletServing({ nodes, delegate: true }), 'wn01');
    expect(appliedChanges).toHaveLength(count);
  });

  test.each([
    [[], 1],
    [['wn01'], 0],
  ])('with the failed hosts %j, the control plane waits for %i nodes', async (failedHosts, count) => {
    const { appliedChanges } = await cluster('').run(kubeletServing({ nodes }), 'mn01', { failedHosts });
    expect(appliedChanges).toHaveLength(count);
  });
});
