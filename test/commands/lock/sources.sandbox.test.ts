import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { findArchive, resolveUrl } from '../../../commands/lock/chart-repository.ts';
import { type ClusterVars, pinChart, pinFile } from '../../../entries/cluster.ts';
import { secret } from '../../../lib/index.ts';
import { useShortSleep } from '../../support/flaky-server.ts';
import { baseVars, thrownMessage } from '../../support/inventory.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { startRegistry } from '../bundle/registry.ts';
import { chartStub, createProject, lookingUp, mirrorAt, sha256 } from './project.ts';

const password = 'p"a\\ss:w@rd 1';
const login = { user: 'deploy', password: secret(password) };
const basic = `Basic ${Buffer.from(`deploy:${password}`).toString('base64')}`;
const chart = chartStub('app');

beforeEach(() => {
  for (const name of ['http_proxy', 'https_proxy', 'all_proxy', 'no_proxy']) {
    for (const spelling of [name, name.toUpperCase()]) vi.stubEnv(spelling, undefined);
  }
});

type Reply = Buffer | string | { readonly status: number; readonly headers?: Record<string, string> };

/** Starts a server on loopback, and returns its `HOST:PORT`. */
async function listen(
  answer: (request: IncomingMessage) => Reply,
  create: (listener: RequestListener) => Server = createServer,
): Promise<string> {
  const server = create((request, response) => {
    const reply = answer(request);
    if (typeof reply === 'string' || Buffer.isBuffer(reply)) response.end(reply);
    else response.writeHead(reply.status, reply.headers).end();
  });
  await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${z.object({ port: z.number() }).parse(server.address()).port}`;
}

async function lock(lookUp: (vars: ClusterVars) => unknown, moreVars = '') {
  const project = await createProject(baseVars + moreVars);
  return { ...(await project.lock([lookingUp(lookUp)])), pins: project.pins(), text: project.text() };
}

const index = (url: string): string => `entries:\n  app:\n    - { version: v1.2.3, urls: ['${url}'] }\n`;

describe('an HTTP repository', () => {
  it.each(['login', 'URL'])('receives the credentials from the %s, and the lock file does not', async (place) => {
    const address = await listen(({ url, headers }) => {
      if (headers.authorization !== basic) return { status: 401 };
      return url === '/stable/index.yaml' ? index('files/app.tgz') : url === '/stable/files/app.tgz' ? chart : '';
    });
    const source =
      place === 'URL'
        ? { repository: `http://deploy:${encodeURIComponent(password)}@${address}/stable/` }
        : { repository: `http://${address}/stable`, login };
    const { pins } = await lock((vars) => pinChart(vars, { ...source, name: 'app', version: '1.2.3' }));
    expect(pins).toEqual({ [`http://${address}/stable/app@1.2.3`]: sha256(chart) });
  });

  it.each(['index', 'redirect'])('cannot pass the login to another server by its %s', async (way) => {
    const other = await listen(({ headers }) => (headers.authorization === undefined ? chart : { status: 400 }));
    const address = await listen(({ url }) =>
      url === '/index.yaml'
        ? index(way === 'index' ? `http://${other}/app.tgz` : 'app.tgz')
        : { status: 302, headers: { location: `http://${other}/app.tgz` } },
    );
    const source = { repository: `http://${address}`, name: 'app', version: '1.2.3', login };
    expect(Object.values((await lock((vars) => pinChart(vars, source))).pins)).toEqual([sha256(chart)]);
  });

  it.each([
    ['http://r.test/a', 'x.tgz', 'http://r.test/a/x.tgz'],
    ['http://r.test/a/?sig=1', '../b/x.tgz', 'http://r.test/b/x.tgz?sig=1'],
    ['http://r.test/a', '/x.tgz', 'http://r.test/x.tgz'],
    ['http://r.test/a?sig=1', 'https://o.test/x.tgz', 'https://o.test/x.tgz'],
  ])('%s resolves %s', (repository, reference, expected) => expect(resolveUrl(repository, reference)).toBe(expected));

  it.each([
    [index('x'), 'ap', '1.2.3', "did you mean 'app'"],
    [index('x'), 'constructor', '1.2.3', 'has no chart'],
    [index('x'), 'app', '1.2', 'include v1.2.3'],
    ['entries: { app: [null, { version: 1.2.3 }] }', 'app', '1.2.3', 'include none'],
    ['<html>', 'app', '1.2.3', 'is a web page'],
    ['kind: Pod', 'app', '1.2.3', 'has no entries'],
  ])('index %j without %s %s', (text, name, version, cause) => {
    expect(thrownMessage(() => findArchive(text, { repository: 'http://r.test', name, version }))).toContain(cause);
  });
});

const chartType = 'application/vnd.cncf.helm.chart.content.v1.tar+gzip';
const descriptor = (mediaType: string, content: Buffer) => ({
  mediaType,
  digest: `sha256:${sha256(content)}`,
  size: content.length,
});
const config = Buffer.from('{}');
const ociManifest = (layerType = chartType): string =>
  JSON.stringify({
    schemaVersion: 2,
    config: descriptor('application/vnd.cncf.helm.config.v1+json', config),
    layers: [descriptor(layerType, chart)],
  });

describe('an OCI registry', () => {
  const pinFrom =
    (address: string, version = '1.2.3') =>
    (vars: ClusterVars) =>
      pinChart(vars, { repository: `oci://${address}/charts`, name: 'app', version, plainHttp: true, login });

  it("Debian's registry serves a version with build metadata", async () => {
    const { address } = await startRegistry();
    const base = `http://${address}/v2/charts/app`;
    for (const body of [config, chart]) {
      const { headers } = await fetch(`${base}/blobs/uploads/`, { method: 'POST' });
      await fetch(`${headers.get('location')}&digest=sha256:${sha256(body)}`, { method: 'PUT', body });
    }
    const headers = { 'Content-Type': 'application/vnd.oci.image.manifest.v1+json' };
    await fetch(`${base}/manifests/1.2.3_b7`, { method: 'PUT', headers, body: ociManifest() });
    expect((await lock(pinFrom(address, '1.2.3+b7'))).pins).toEqual({
      [`oci://${address}/charts/app@1.2.3+b7`]: sha256(chart),
    });
    expect(await lock(pinFrom(address))).toMatchObject({ code: 1, stderr: expect.stringContaining('HTTP 404') });
    const repository = `http://${await listen(() => index(`oci://${address}/charts/app:1.2.3_b7`))}`;
    const { pins } = await lock((vars) =>
      pinChart(vars, { repository, name: 'app', version: '1.2.3', plainHttp: true }),
    );
    expect(Object.values(pins ?? {})).toEqual([sha256(chart)]);
  });

  it.each(['token', 'access_token', 'basic'])('a stub with %s authentication', async (kind) => {
    const address = await listen(({ url = '', headers: { authorization, host } }) => {
      if (url === '/token?service=stub&scope=repository%3Acharts%2Fapp%3Apull' && authorization === basic) {
        return JSON.stringify({ [kind]: 'granted' });
      }
      if (authorization === (kind === 'basic' ? basic : 'Bearer granted'))
        return url.includes('/blobs/') ? chart : ociManifest();
      const bearer = `Bearer realm="http://${host}/token",service=stub,scope="repository:charts/app:pull"`;
      return { status: 401, headers: { 'WWW-Authenticate': kind === 'basic' ? 'Basic realm="stub"' : bearer } };
    });
    expect(Object.values((await lock(pinFrom(address))).pins)).toEqual([sha256(chart)]);
  });

  it.each<[string, Reply, Buffer]>([
    ['no chart layer', ociManifest('application/vnd.oci.image.layer.v1.tar+gzip'), chart],
    ['is not the manifest of a chart', '{"manifests":[]}', chart],
    ['does not have the digest', ociManifest(), chartStub('other')],
    ['names no token service', { status: 401, headers: { 'WWW-Authenticate': 'Bearer service="stub"' } }, chart],
  ])('a stub is refused: %s', async (cause, manifest, blob) => {
    const address = await listen(({ url = '' }) => (url.includes('/blobs/') ? blob : manifest));
    expect(await lock(pinFrom(address))).toMatchObject({ code: 1, stderr: expect.stringContaining(cause) });
  });
});

it('a chart URL must be an archive, and a token in it is not stored', async () => {
  const address = await listen(({ url }) => (url === '/app.tgz?token=t0ps3cret' ? chart : 'text'));
  const { pins, text, stdout } = await lock((vars) =>
    pinChart(vars, { url: `http://${address}/app.tgz?token=t0ps3cret` }),
  );
  expect(Object.values(pins)).toEqual([sha256(chart)]);
  expect(text + stdout).not.toContain('t0ps3cret');
  expect((await lock((vars) => pinChart(vars, { url: `http://${address}/x` }))).stderr).toContain(
    'is not a chart archive',
  );
});

it('downloads from the mirror, and pins under the upstream name', async () => {
  const address = await listen(({ url }) => `content of ${url}`);
  const mirror = mirrorAt(`http://${address}`, `  rewrite: { 'http://127.0.0.1:1': 'http://${address}/copy' }\n`);
  const { pins } = await lock((vars) => pinFile(vars, { url: 'http://127.0.0.1:1/a.yaml' }), mirror);
  expect(pins).toEqual({ 'http://127.0.0.1:1/a.yaml': sha256('content of /copy/a.yaml') });
});

it('uses the var proxy with its password, unless the environment has its own setting', async () => {
  const direct = await listen(() => 'direct');
  const proxy = await listen(({ headers }) => (headers['proxy-authorization'] === basic ? 'proxied' : { status: 407 }));
  const vars = `proxy: { http: 'http://deploy:${encodeURIComponent(password)}@${proxy}' }\n`;
  // 127.0.0.1 is always an exception.
  const both = (given: ClusterVars) =>
    [direct, '127.0.0.2:1'].map((host) => pinFile(given, { url: `http://${host}/a` }));
  expect(Object.values((await lock(both, vars)).pins)).toEqual([sha256('direct'), sha256('proxied')]);
  vi.stubEnv('https_proxy', '');
  await useShortSleep();
  expect(await lock(both, vars)).toMatchObject({ code: 1, stderr: expect.stringContaining('curl: (7)') });
});

it('trusts trustedCAs, and no other private CA', async () => {
  const folder = await tempDir();
  const [key, cert] = [join(folder, 'key'), join(folder, 'cert')];
  const subject = ['-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', cert];
  execFileSync('openssl', ['req', '-x509', '-nodes', '-newkey', 'ed25519', ...subject], { stdio: 'ignore' });
  const tls = { key: readFileSync(key), cert: readFileSync(cert, 'utf8') };
  const address = await listen(
    () => 'private',
    (listener) => createTlsServer(tls, listener),
  );
  const lookUp = (vars: ClusterVars) => pinFile(vars, { url: `https://${address}/a` });
  expect(await lock(lookUp)).toMatchObject({ code: 1, stderr: expect.stringContaining('curl: (60)') });
  expect(Object.values((await lock(lookUp, `trustedCAs: ${JSON.stringify(tls.cert)}\n`)).pins)).toEqual([
    sha256('private'),
  ]);
});
