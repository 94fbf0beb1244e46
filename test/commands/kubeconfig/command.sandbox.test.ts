import { execFile, execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { createServer } from 'node:https';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { z } from 'zod';
import type { inventory } from '../../../hosts.ts';
import { createReadCommand } from '../../../lib/cli/adhoc/read-command.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { defineRole, hostSet, play, playbook, refused } from '../../../lib/index.ts';
import { kubeconfig } from '../../../playbooks/kubeconfig.ts';
import { site } from '../../../playbooks/site.ts';
import { runInProcess } from '../../support/in-process.ts';
import { installIn } from '../../support/install-package.ts';
import { baseVars } from '../../support/inventory.ts';
import { prepareMachine, type Sshd, startSshd } from '../../support/sshd.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const root = fs.mkdtempSync(join(tmpdir(), 'konverge-kubeconfig-'));
const read = (...path: string[]): string => fs.readFileSync(join(...path), 'utf8');
const base64 = (name: string): string => Buffer.from(read(root, name)).toString('base64');
const adminConf = join(root, 'etc/kubernetes/admin.conf');
let sshd: Sshd;

function createCertificate(name: string, ...more: string[]): void {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`];
  const args = ['req', '-x509', ...key, '-subj', `/CN=${name}`, '-out', `${name}.crt`, ...more];
  execFileSync('openssl', args, { cwd: root, stdio: 'ignore' });
}

beforeAll(async () => {
  prepareMachine();
  installIn(root);
  const signed = ['-CA', 'ca.crt', '-CAkey', 'ca.key'];
  createCertificate('ca');
  createCertificate('admin', ...signed);
  createCertificate('apiserver', ...signed, '-addext', 'subjectAltName=DNS:kubernetes,IP:192.168.10.240');
  fs.mkdirSync(join(root, 'etc/kubernetes/pki'), { recursive: true });
  fs.copyFileSync(join(root, 'apiserver.crt'), join(root, 'etc/kubernetes/pki/apiserver.crt'));
  const cluster = { server: 'https://api.internal:8443', 'certificate-authority-data': base64('ca.crt') };
  const user = { 'client-certificate-data': base64('admin.crt'), 'client-key-data': base64('admin.key') };
  fs.writeFileSync(adminConf, stringify({ clusters: [{ name: 'k', cluster }], users: [{ name: 'k', user }] }));
  // Each session sees these files in its own /etc.
  const session = `mount -t overlay overlay -o lowerdir=${root}/etc:/etc /etc && exec sh -c "$SSH_ORIGINAL_COMMAND"\n`;
  fs.writeFileSync(join(root, 'session.sh'), session);
  sshd = await startSshd({ ownRun: true, config: `ForceCommand unshare --mount sh ${root}/session.sh` });
});

afterAll(async () => {
  await sshd.remove();
  fs.rmSync(root, { recursive: true });
});

/** Creates a project with three control-plane nodes. The first `down` of them use the port of a stopped sshd. */
async function project(down = 0) {
  const stopped = await startSshd();
  await stopped.remove();
  const folder = fs.mkdtempSync(join(root, 'project-'));
  const hosts = [1, 2, 3].map((n) => {
    const port = n <= down ? stopped.port : sshd.port;
    const ssh = { host: '127.0.0.1', port, user: 'root', identity: sshd.key, knownHosts: sshd.knownHosts };
    return [`cp${n}`, { address: `192.168.10.${n}`, ssh }];
  });
  fs.mkdirSync(join(folder, 'group_vars'));
  fs.writeFileSync(join(folder, 'group_vars/all.yaml'), baseVars.replace('  endpoint:', '$&\n    name: api.internal'));
  fs.writeFileSync(
    join(folder, 'hosts.ts'),
    `import { defineInventory, groupVars } from 'konverge';
import { clusterVars } from 'konverge/cluster';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars),
  hosts: ${JSON.stringify(Object.fromEntries(hosts))},
  groups: { controlPlane: ['cp1', 'cp2', 'cp3'], workers: [] },
});`,
  );
  const invocation = (args: string[]) => ({ folder, file: join(folder, 'x.ts'), args: ['-i', 'hosts.ts', ...args] });
  const run = async (...args: string[]) => {
    const result = await runInProcess(createReadCommand(kubeconfig), invocation(args));
    expect(result.stdout + result.stderr).not.toContain(base64('admin.key').slice(40, 100));
    return result;
  };
  return { folder, file: join(folder, 'kubeconfig'), invocation, run };
}

test('--check lists what the run writes, and a second run changes nothing', async () => {
  const { folder, file, run } = await project();
  const changed = async (...args: string[]) => JSON.parse((await run('--json', ...args)).stdout).changed;
  const files = [join(folder, '.gitignore'), file];
  expect(await changed('--check')).toEqual(files);
  expect(fs.readdirSync(folder).toSorted()).toEqual(['group_vars', 'hosts.ts']);
  expect(await changed()).toEqual(files);
  const { ino, mode } = fs.statSync(file);
  expect(mode & 0o777).toBe(0o600);
  expect(parse(read(file)).clusters).toEqual([
    {
      name: 'kubernetes',
      cluster: { server: 'https://192.168.10.240:8443', 'certificate-authority-data': base64('ca.crt') },
    },
  ]);
  expect(await changed()).toEqual([]);
  expect(fs.statSync(file).ino).toBe(ino);
  fs.chmodSync(file, 0o644);
  expect(await changed()).toEqual([file]);
  expect(fs.statSync(file).mode & 0o777).toBe(0o600);
});

test('with the first node down, kubectl authenticates to a stub API server with the merged file', async () => {
  const tls = { key: read(root, 'apiserver.key'), cert: read(root, 'apiserver.crt'), ca: read(root, 'ca.crt') };
  const stub = createServer({ ...tls, requestCert: true }, (_request, response) => response.end('authenticated'));
  await new Promise<void>((listening) => stub.listen(0, '127.0.0.1', listening));
  onTestFinished(() => void stub.close());
  const { port } = z.object({ port: z.number() }).parse(stub.address());
  const { folder, run } = await project(1);
  fs.writeFileSync(join(folder, 'real'), '# mine\nusers:\n- name: me\n  user: {}\n');
  fs.symlinkSync('real', join(folder, 'link'));
  expect(await run('--output', 'link')).toMatchObject({ code: 3, stderr: expect.stringContaining("the user 'me'") });
  const { code, stdout } = await run('--merge', 'link', '--server', `https://127.0.0.1:${port}`);
  expect(stdout).toMatch(/skipped cp1: .*admin certificate of cp2/s);
  expect(code).toBe(0);
  expect(read(folder, 'real')).toContain('# mine\nusers:\n- name: me\n');
  const args = ['--kubeconfig', join(folder, 'real'), 'get', '--raw', '/'];
  expect(
    (await promisify(execFile)('kubectl', args, { env: { PATH: process.env['PATH'], HOME: folder } })).stdout,
  ).toBe('authenticated');
});

test('git ignores the file in an existing repository, and a tracked file is refused', async () => {
  const { folder, run } = await project();
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder, encoding: 'utf8' });
  git('init', '--quiet');
  fs.writeFileSync(join(folder, '.gitignore'), 'node_modules');
  expect((await run()).code).toBe(0);
  expect((await run('--output', 'new/admin [1].yaml')).code).toBe(0);
  expect(read(folder, '.gitignore')).toBe('node_modules\n/kubeconfig\n/kubeconfig.part\n');
  git('add', '--all');
  expect(git('ls-files')).toBe('.gitignore\ngroup_vars/all.yaml\nhosts.ts\nnew/.gitignore\n');
  git('add', '--force', 'kubeconfig');
  expect(await run()).toMatchObject({ code: 3, stderr: expect.stringContaining('git tracks') });
});

test.each([
  [['--output', 'a', '--merge', 'b'], 'cannot be used together'],
  [['--output', 'group_vars'], 'not a regular file'],
  [['--output', 'hosts.ts'], 'is not a kubeconfig'],
  [['--output=-'], 'must name a file'],
  [['--server', 'http://127.0.0.1'], 'must be an https:// URL'],
])('%j is refused', async (args, message) => {
  const { run } = await project(3);
  expect(await run(...args)).toMatchObject({ code: 3, stderr: expect.stringContaining(message) });
});

test('nothing is written if no node is reachable or has joined a cluster', async () => {
  const unreachable = await project(3);
  expect(await unreachable.run()).toMatchObject({ code: 4, stdout: expect.stringContaining('cp3: ') });
  fs.renameSync(adminConf, `${adminConf}.away`);
  onTestFinished(() => fs.renameSync(`${adminConf}.away`, adminConf));
  const bare = await project();
  expect(await bare.run()).toMatchObject({ code: 2, stdout: expect.stringContaining('fix: npx konverge site') });
  expect([unreachable.file, bare.file].filter((file) => fs.existsSync(file))).toEqual([]);
});

test('an expired certificate is not written', async () => {
  const { run } = await project();
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60 * 86_400_000, shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  expect(await run()).toMatchObject({ code: 2, stdout: expect.stringContaining('fix: npx konverge renew') });
});

test('the epilogue of site follows only a successful run of the whole playbook', async () => {
  const { file, invocation } = await project();
  const role = defineRole({
    name: 'stub',
    vars: z.strictObject({ fails: z.boolean() }),
    run: async ({ facts, note }, { fails }) => {
      if (fails && facts.hostname === hostname()) throw refused('it fails');
      note('ran');
    },
  });
  const output = async (fails: boolean, ...args: string[]) => {
    const book = playbook<typeof inventory>('stub', ({ all }) => [
      play('Run', hostSet(all.hosts.slice(0, 1)), [role({ fails })]),
    ]);
    const { code, stdout } = await runInProcess(
      playbookCommand({ ...site, build: (cluster) => book.build(cluster) }),
      invocation(args),
    );
    expect(code).toBe(fails ? 2 : 0);
    return stdout;
  };
  const commands = `  npx konverge kubeconfig -i hosts.ts\n  kubectl --kubeconfig ${file} get nodes\n`;
  expect((await output(false)).slice(-commands.length)).toBe(commands);
  for (const flag of ['--check', '--json', '--tags=stub']) expect(await output(false, flag)).not.toContain('kubectl');
  expect(await output(true)).not.toContain('kubectl');
});
