import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer, type RequestListener, request, type Server } from 'node:http';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import type { RemoteChart } from '../../../kube/helm/chart.ts';
import { checksumMismatch, downloadFailed, fetchChart } from '../../../kube/helm/fetch-chart.ts';
import { reveal, secret } from '../../../lib/core/secret.ts';
import { sh } from '../../../lib/script/sh.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { serve } from '../../support/file-server.ts';
import { repositoryIndex, sampleArchive, sha256, startRegistry } from '../../support/helm.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';

const password = `p"a\\s's w:rd@$x`;
const login = { username: 'ada', password: secret(password) };
const sample = { name: 'sample', version: '1.0.0' };
let archive: Buffer;
let helmFolder: string;

beforeAll(async () => {
  archive = await sampleArchive();
  helmFolder = (await installClusterPrograms()).helm;
}, 900_000);

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${z.object({ port: z.number() }).parse(server.address()).port}`;
}

const serveRepository: RequestListener = ({ url = '' }, response) =>
  void response.end(url.endsWith('index.yaml') ? repositoryIndex(archive) : archive);

/** A stub front end with a private CA and basic authentication, for a repository and a real registry. */
async function startPrivateServer(registry: string): Promise<{ readonly address: string; readonly ca: string }> {
  const cwd = await tempDir();
  const args = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=charts -keyout key -out cert';
  execFileSync('openssl', [...args.split(' '), '-addext', 'subjectAltName=IP:127.0.0.1'], { cwd, stdio: 'pipe' });
  const ca = readFileSync(join(cwd, 'cert'), 'utf8');
  const server = createServer({ cert: ca, key: readFileSync(join(cwd, 'key')) }, (incoming, response) => {
    const { url = '', method, headers } = incoming;
    if (headers.authorization !== `Basic ${Buffer.from(`ada:${password}`).toString('base64')}`)
      response.writeHead(401, { 'www-authenticate': 'Basic realm="charts"' }).end();
    else if (!url.startsWith('/v2/')) serveRepository(incoming, response);
    else
      request(`http://${registry}${url}`, { method, headers }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 500, reply.headers)),
      ).end();
  });
  return { address: await listen(server), ca };
}

async function fetchWith(version: string, source: RemoteChart, curlrc = '') {
  const [work, home] = [await tempDir(), await tempDir()];
  writeFileSync(join(home, '.curlrc'), curlrc);
  const { script, stdin } = fetchChart(source);
  expect(script.text).not.toContain('w:rd');
  const environment = { path: [join(helmFolder, version)], env: { HOME: home } };
  const { code, stdout, stderr } = await runOn('dash', sh`work=${work}; ${script}`, environment, reveal(stdin));
  return { code, output: `${stdout.toString()}${code === 0 ? '' : stderr.toString()}`.trim() };
}

describe.each(['3.19.0', '4.2.0'])('helm %s', (version) => {
  test('pulls from a repository and a registry with credentials and a private CA', async () => {
    const registry = await startRegistry();
    const home = await tempDir();
    writeFileSync(join(home, 'sample.tgz'), archive);
    const push = ['push', 'sample.tgz', `oci://${registry}/charts`, '--plain-http'];
    execFileSync(join(helmFolder, version, 'helm'), push, { cwd: home, env: { HOME: home }, stdio: 'pipe' });
    const { address, ca } = await startPrivateServer(registry);
    const sources: readonly RemoteChart[] = [
      { ...sample, repository: `https://${address}/charts/`, ...login, ca },
      { ...sample, repository: `oci://${address}/charts`, ...login, ca },
      { ...sample, repository: `oci://${registry}/charts`, plainHttp: true },
      { url: `https://ada:${encodeURIComponent(password)}@${address}/sample.tgz`, ca },
    ];
    for (const source of sources)
      expect(await fetchWith(version, source)).toEqual({ code: 0, output: sha256(archive) });
    const refused = await fetchWith(version, { ...sample, repository: `https://${address}`, ca });
    expect(refused).toEqual({ code: downloadFailed, output: expect.stringContaining('401') });
  });
});

test('helm uses the proxy that curl is configured with', async () => {
  // A stub proxy that answers by itself.
  const proxy = await listen(createHttpServer(serveRepository));
  const curlrc = `proxy = "http://${proxy}"\nnoproxy = "other.test"\n`;
  const result = await fetchWith('3.19.0', { ...sample, repository: 'http://charts.test' }, curlrc);
  expect(result).toEqual({ code: 0, output: sha256(archive) });
});

test.each([
  [['/missing', '/other', '/good'], 0],
  [['/other'], checksumMismatch],
  [['/missing'], downloadFailed],
])('the URLs %j end with exit code %i', async (paths, code) => {
  const server = await serve({ '/good': { body: archive }, '/other': { body: Buffer.from('other') } });
  const source = { url: paths.map((path) => `${server.url}${path}`), sha256: sha256(archive) };
  expect((await fetchWith('3.19.0', source)).code).toBe(code);
});
