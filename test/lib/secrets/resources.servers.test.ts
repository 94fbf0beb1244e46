// Runs each resource that takes a secret or shows old text in a new project, and looks for the secret in all that the run
// prints and writes. systemctl, systemd-analyze, swapoff, cron and the kernel's parameters are stubs.

import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import * as localTransport from '../../../lib/connection/local-transport.ts';
import { play, playbook, secret, sh, tasks } from '../../../lib/index.ts';
import * as resources from '../../support/all-resources.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { fakeSystemd } from '../../support/fake-systemctl.ts';
import { localProject } from '../../support/local-project.ts';
import { addMariadb } from '../../support/mysql-server.ts';
import { addPostgres } from '../../support/postgres-server.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';
import { findCanaries, listFiles } from './leak-monitor.ts';
import {
  type CanaryCase,
  canaryCases,
  inPrivateDirectory,
  newCanary,
  oldCanary,
  withoutSecrets,
} from './resource-canaries.ts';

/** Starts the shell of a local host with this command, until the test finishes. */
function wrapLocalHost(wrap: readonly string[]): void {
  const { dialLocal, spawnLocalProgram } = localTransport;
  const exec = async (command: string) => spawnLocalProgram(['env', ...wrap, 'sh', '-c', command]);
  const spy = vi
    .spyOn(localTransport, 'dialLocal')
    .mockImplementation(async (...args) => ({ ...(await dialLocal(...args)), exec }));
  onTestFinished(() => spy.mockRestore());
}

const server = createServer((request, response) => response.end(JSON.stringify(request.headers)));
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void server.close());

let apiServer: Promise<ApiServer> | undefined;
afterAll(async () => (await apiServer)?.stop());

/** Gives the host kubectl and helm, and returns the kubeconfig. */
async function connectToApiServer(box: Sandbox): Promise<string> {
  const api = await (apiServer ??= startApiServer());
  const script = sh`for folder in ${api.environment().path ?? []}; do ln -sf "$folder"/* /usr/local/sbin; done
kubectl() { /usr/local/sbin/kubectl --kubeconfig ${api.kubeconfig} "$@"; }
kubectl get secret old || kubectl create secret generic old --from-literal=token=${oldCanary}`;
  expect((await runOn('dash', script, box.environment)).code).toBe(0);
  return api.kubeconfig;
}

const marker = '/etc/canary/sandbox';
const canaries = [oldCanary, newCanary].map((value) => ({ name: value, value }));

async function createHost({ file, onPostgres, onMariadb }: CanaryCase): Promise<Sandbox> {
  const box = await sandbox({
    layers: ['/var/cache'],
    folders: ['/usr/local/sbin', '/proc/sys/vm', '/etc/apt/sources.list.d', ...(onPostgres ? ['/run'] : [])],
  });
  await fakeSystemd(box);
  for (const name of ['swapoff', 'cron', 'systemd-analyze']) await box.stub(name, ':');
  await box.put(marker, '');
  await box.put('/proc/sys/vm/a', '0\n');
  await box.put('/etc/apt/sources.list', '');
  writeFileSync(join(box.memory, 'unit'), 'LoadState=loaded\nActiveState=active\nUnitFileState=enabled\n');
  if (file !== undefined) await box.put(...file);
  if (onPostgres) await addPostgres(box);
  if (onMariadb) await addMariadb(box);

  // konverge replaces PATH, so the stubs go into its first directory.
  const { path = [], wrap = [] } = box.environment;
  const prepare = sh`mkdir -p ${dirname(inPrivateDirectory)} && chmod 700 ${dirname(inPrivateDirectory)} &&
cp ${path}/* /usr/local/sbin && rm /usr/local/sbin/sleep && mount --bind /dev/null /proc/swaps`;
  expect((await runOn('dash', prepare, box.environment)).code).toBe(0);
  wrapLocalHost([...wrap, 'env', `MEMORY=${box.memory}`]);
  return box;
}

/** Lists the files with a canary that the run has written, and that `nobody` can read. */
async function listReadable(box: Sandbox): Promise<string> {
  const script = sh`cd "$MEMORY/../upper" && grep -rl c4n4ry . | while read -r path; do
  setpriv --reuid 65534 --regid 65534 --clear-groups test -r "\${path#.}" && echo "$path"
done`;
  const { stdout, stderr } = await runOn('dash', script, box.environment);
  return stdout.toString() + stderr.toString();
}

const bookOf = ({ create }: CanaryCase, kubeconfig: string) =>
  playbook('canary', ({ all }) => [
    play('Run the resource', all, [
      tasks('canary', async (context) => {
        const isInSandbox = { script: sh`[ -e ${marker} ]`, parse: () => true, assumed: true };
        await context.read(isInSandbox);
        const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
        await context.ensure(await create({ token: secret(newCanary), url, context, kubeconfig }));
      }),
    ]),
  ]);

test('every resource has cases, or needs none', () => {
  const listed = [...Object.keys(canaryCases), ...withoutSecrets];
  expect(listed.toSorted()).toEqual(Object.keys(resources).toSorted());
});

const cases = Object.entries(canaryCases).flatMap(([name, list]) =>
  list.map((each) => [name, each.title, each] as const),
);

test.each(cases)('%s: %s', async (_name, _title, each) => {
  const [box, folder] = [await createHost(each), await tempDir()];
  const book = bookOf(each, each.onApiServer ? await connectToApiServer(box) : '');
  const run = localProject(folder, ['web1']);
  const konverge = { id: 'canary-0123abcd' };
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module', konverge }));
  const reports = (name: string) => ['junit', 'report', 'log'].flatMap((kind) => [`--${kind}`, `${name}-${kind}`]);

  const check = await run(book, '--check', '--diff', '--verbose', '--out', 'plan', ...reports('check'));
  const apply = await run(book, '--json', '--diff', '--verbose', ...reports('apply'));

  const written = ['plan', ...reports('check'), ...reports('apply')].map((name) => join(folder, name));
  const outputs = {
    terminal: check.stdout + check.stderr,
    json: apply.stdout + apply.stderr,
    ...Object.fromEntries(
      [...written.filter(existsSync), ...listFiles(join(folder, '.konverge'))].map((file) => [
        file,
        readFileSync(file, 'utf8'),
      ]),
    ),
  };
  const leaking = Object.entries(outputs).filter(([, text]) => findCanaries(Buffer.from(text), canaries).length > 0);
  expect({ outputs: leaking.map(([name]) => name), readable: await listReadable(box) }).toEqual({
    outputs: [],
    readable: '',
  });

  // The case has done what it says.
  const errors = outputs.json.match(/"error":.*/g)?.join('\n') ?? '';
  expect({ succeeded: apply.code === 0, errors }).toEqual({ succeeded: each.failsWith === undefined, errors });
  expect(each.failsWith === undefined ? outputs.json : errors).toContain(each.failsWith ?? '"status":"changed"');
});
