import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { defineApiGet, parseApiObjects } from '../../../kube/api/api-get.ts';
import { readsProbe, requestsProbe } from '../../../kube/api/request.ts';
import { calicoStateProbe, requireState } from '../../../kube/calico/state.ts';
import { bodyIfFound, readApi } from '../../../kube/helm/api.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { localWriter, runOn, type Shell, shells, tempDir } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

type Reply = readonly [status: number, body: object | string, retryAfter?: string];

const failure = (code: number, message: string, retryAfter?: string): Reply => {
  const status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', message, code };
  return retryAfter === undefined ? [code, status] : [code, status, retryAfter];
};
const object = { kind: 'ConfigMap', metadata: { name: 'a' }, data: { continue: 'no' } };
const builtInPage = (items: readonly unknown[], token?: string) => ({
  kind: 'PodList',
  apiVersion: 'v1',
  metadata: { resourceVersion: '1', continue: token },
  items,
});
const customPage = (items: readonly unknown[], token = '') => ({
  apiVersion: 'x.org/v1',
  items,
  kind: 'PoolList',
  metadata: { continue: token, resourceVersion: '1' },
});
const decoy = { kind: 'AList', metadata: { continue: 'decoy' } };
const longPage = customPage(['a'.repeat(1_000_000), decoy], 'y');

/** Starts a stub API server that sends the replies of each path in order and repeats the last. Other paths get 404. */
async function stubApi(shell: Shell, replies: Readonly<Record<string, readonly Reply[]>>, kubectl = 'exit 99') {
  const dir = await tempDir();
  const args = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=stub';
  execFileSync('openssl', [...args.split(' '), '-addext', 'subjectAltName=IP:127.0.0.1'], { cwd: dir, stdio: 'pipe' });
  const [cert = '', key = ''] = ['cert', 'key'].map((name) => readFileSync(join(dir, name), 'utf8'));
  const requests: { url: string; path: string; time: number }[] = [];
  const server = createServer({ cert, key }, ({ url = '' }, response) => {
    const [path = ''] = url.split('?');
    const count = requests.filter((request) => request.path === path).length;
    requests.push({ url, path, time: performance.now() });
    const [status, body, retryAfter] = replies[path]?.[count] ?? replies[path]?.at(-1) ?? failure(404, 'not found');
    response.writeHead(status, retryAfter === undefined ? {} : { 'Retry-After': retryAfter });
    response.end(`${typeof body === 'string' ? body : JSON.stringify(body)}\n`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const api = { address: '127.0.0.1', port: z.object({ port: z.number() }).parse(server.address()).port };
  const root = await createFileTree({
    'etc/kubernetes/admin.conf': `server: https://127.0.0.1:${api.port}\ncertificate-authority-data: ${btoa(cert)}
client-certificate-data: ${btoa(cert)}\nclient-key-data: ${btoa(key)}\n`,
  });
  const environment = { path: [await stubCommands({ kubectl })] };
  const run = (script: Script) => runOn(shell, rebaseScript(root, script), environment);
  return {
    api,
    server,
    requests,
    run,
    readApi: (path: string) => readApi(localWriter(shell, environment), `${root}/etc/kubernetes/admin.conf`, [path]),
    async get(...paths: readonly string[]) {
      const { code, stdout, stderr } = await run(sh`${defineApiGet(api)}
api_get ${paths}`);
      return { code, objects: parseApiObjects(stdout.toString()), stderr: stderr.toString() };
    },
  };
}

describe.each(shells)('api_get in %s', (shell) => {
  const first = '/a?limit=500';
  const next = (token: string): string => `${first}&continue=${token}`;

  test.each<[string, readonly Reply[], readonly unknown[], readonly string[]]>([
    ['an object in one request', [[200, object]], [object], [first]],
    ['nothing after 404', [failure(404, 'not found')], [], [first]],
    ['after 500 and 503', [failure(500, 'a'), [503, ''], [200, object]], [object], [first, first, first]],
    [
      'the pages of a built-in kind',
      [
        [200, builtInPage([1], 'x')],
        [200, builtInPage([decoy], 'y')],
        [200, builtInPage([decoy])],
      ],
      [builtInPage([1], 'x'), builtInPage([decoy], 'y'), builtInPage([decoy])],
      [first, next('x'), next('y')],
    ],
    [
      'the pages of a custom kind, with a 429 between them',
      [[200, customPage([decoy], 'x')], failure(429, 'a', '1'), [200, customPage([decoy])]],
      [customPage([decoy], 'x'), customPage([decoy])],
      [first, next('x'), next('x')],
    ],
    [
      'the page after an empty one, and after a long one',
      [
        [200, customPage([], 'x')],
        [200, longPage],
        [200, customPage([1])],
      ],
      [customPage([], 'x'), longPage, customPage([1])],
      [first, next('x'), next('y')],
    ],
    [
      'the whole list again after its continue token has expired',
      [[200, builtInPage([1], 'x')], failure(410, 'too old'), [200, builtInPage([2, 3])]],
      [builtInPage([2, 3])],
      [first, next('x'), '/a?limit=0'],
    ],
  ])('reads %s', async (_, replies, objects, urls) => {
    const stub = await stubApi(shell, { '/a': replies });
    expect(await stub.get('/a')).toEqual({ code: 0, objects, stderr: '' });
    expect(stub.requests.map(({ url }) => url)).toEqual(urls);
  });

  test.each<[string, readonly Reply[], string]>([
    ['403', [failure(403, 'User "x" cannot list')], 'HTTP 403: User "x" cannot list'],
    ['410 without a continue token', [failure(410, 'gone')], 'HTTP 410: gone'],
    ['a Retry-After beyond the limit', [[429, 'Too many requests', '3600']], 'HTTP 429: Too many requests'],
    ['an error on a later page', [[200, builtInPage([1], 'x')], failure(403, 'no')], 'HTTP 403: no'],
  ])('fails at once with the response after %s', async (_, replies, message) => {
    const stub = await stubApi(shell, { '/a': replies, '/b': [[200, object]] });
    expect(await stub.get('/b', '/a')).toEqual({ code: 1, objects: [], stderr: `GET /a: ${message}\n` });
    expect(stub.requests).toHaveLength(replies.length + 1);
  });
});

test('api_get waits for Retry-After, repeats only the failed read and keeps the order', async () => {
  const stub = await stubApi('dash', { '/a': [failure(429, 'a', '2'), [200, { a: 1 }]], '/b': [[200, { b: 1 }]] });
  expect((await stub.get('/a', '/b')).objects).toEqual([{ a: 1 }, { b: 1 }]);
  expect(stub.requests.map(({ path }) => path)).toEqual(['/a', '/b', '/a']);
  const [first = 0, , retry = 0] = stub.requests.map(({ time }) => time);
  expect(retry - first).toBeGreaterThanOrEqual(2000);
});

test('api_get limits the retries of a lasting failure for all paths together', async () => {
  const paths = ['/a', '/b', '/c'];
  const stub = await stubApi('dash', Object.fromEntries(paths.map((path) => [path, [failure(500, 'etcd is down')]])));
  const stderr = paths.map((path) => `GET ${path}: HTTP 500: etcd is down\n`).join('');
  expect(await stub.get(...paths)).toEqual({ code: 1, objects: [], stderr });
  // Three first requests, at most five retries of the first path, and one of each other.
  expect(stub.requests.length).toBeGreaterThan(3);
  expect(stub.requests.length).toBeLessThanOrEqual(10);
});

test('api_get pages with kubectl if curl fails, and does not retry a refused connection', async () => {
  const kubectl = `case $* in
*'/a?limit=500') echo '${JSON.stringify(customPage([1], 'x'))}' ;;
*continue=x) echo '${JSON.stringify(customPage([2]))}' ;;
*/b?*) echo 'Error from server (Forbidden): no' >&2; exit 1 ;;
*) echo >>"$0.calls"; echo "refused $(wc -l <"$0.calls")" >&2; exit 1 ;;
esac`;
  const stub = await stubApi('dash', {}, kubectl);
  await once(stub.server.close(), 'close');
  expect((await stub.get('/a')).objects).toEqual([customPage([1], 'x'), customPage([2])]);
  expect((await stub.get('/b')).stderr).toBe('GET /b: HTTP 403: Error from server (Forbidden): no\n');
  expect(await stub.get('/c', '/d')).toEqual({ code: 1, objects: [], stderr: 'refused 1\n' });
});

test('readApi joins the pages of a list, and only 404 means that an object is absent', async () => {
  const pages: readonly Reply[] = [
    [200, builtInPage([1], 'x')],
    [200, builtInPage([2])],
  ];
  const stub = await stubApi('dash', { '/a': pages, '/b': [failure(403, 'no')] });
  const read = async (path: string) => bodyIfFound(await stub.readApi(path), path);
  expect(await read('/a?labelSelector=a%3Db')).toEqual({ items: [1, 2] });
  expect(stub.requests.at(-1)?.url).toBe('/a?labelSelector=a%3Db&limit=500&continue=x');
  expect(await read('/c')).toBeUndefined();
  await expect(read('/b')).rejects.toThrow('cannot read the cluster: GET /b: HTTP 403: no');
});

test("a failed read of Calico's objects shows the response", async () => {
  const path = '/apis/crd.projectcalico.org/v1/ippools';
  const stub = await stubApi('dash', { [path]: [failure(403, 'ippools is forbidden')] });
  const probe = calicoStateProbe(stub.api);
  const state = probe.parse((await stub.run(probe.script)).stdout);
  expect(() => requireState(state)).toThrow(`GET ${path}: HTTP 403: ippools is forbidden`);
});

test('readsProbe takes only 404 for an absent object', async () => {
  const stub = await stubApi('dash', { '/a': [[200, object]], '/b': [failure(403, 'no')] }, 'echo refused >&2; exit 1');
  async function read(...paths: readonly string[]) {
    const probe = readsProbe('test', stub.api, paths, (bodies) => bodies);
    return probe.parse((await stub.run(probe.script)).stdout);
  }
  expect(await read('/c', '/a')).toEqual([undefined, object]);
  await expect(read('/a', '/b')).rejects.toThrow('GET /b: HTTP 403: no');
  await once(stub.server.close(), 'close');
  await expect(read('/c')).rejects.toThrow('GET /c: refused');
});

test.each(shells)('requestsProbe sends each request once, and returns no object, in %s', async (shell) => {
  const stub = await stubApi(shell, {
    '/a': [[201, object]],
    '/b': [failure(429, 'wait', '1')],
    '/c': [[500, 'text']],
  });
  const requests = ['/a', '/b', '/c'].map((path) => ({ method: 'POST', path, body: object }) as const);
  const probe = requestsProbe('test', stub.api, requests);
  const { stdout } = await stub.run(probe.script);
  expect(probe.parse(stdout).map(({ status, message }) => `${status} ${message}`)).toEqual([
    '201 ',
    '429 wait',
    '500 text',
  ]);
  expect(String(stdout)).not.toContain('ConfigMap');
  expect(stub.requests).toHaveLength(3);
  await once(stub.server.close(), 'close');
  expect(probe.parse((await stub.run(probe.script)).stdout)).toEqual(
    requests.map(() => ({ status: 0, message: expect.stringContaining('curl: (7)') })),
  );
});
