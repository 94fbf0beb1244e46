import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { isSecret, reveal, secret } from '../../../lib/core/secret.ts';
import type { WriteOptions } from '../../../lib/resources/contract.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { containerdBinDir, startContainerd } from '../../support/real-containerd.ts';
import { sources } from '../../support/release-archive.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { parseToml } from '../../support/toml.ts';

beforeAll(() => void containerdBinDir(), 120_000);

async function hostsToml(name: string, registry: object): Promise<string> {
  const registries = { [name]: { mirrors: ['https://mirror.example'], ...registry } };
  const vars = { version: '1.6.33', source: sources, sandboxImage: 'pause.example/pause:3.9' };
  return plannedContent(
    await planRole(containerd({ ...vars, registries })),
    `/etc/containerd/certs.d/${name}/hosts.toml`,
  );
}

it.each([
  ['docker.io', {}, { server: 'https://registry-1.docker.io' }],
  ['quay.io', {}, { server: 'https://quay.io' }],
  ['registry.example:5000', { server: 'http://10.0.0.5:5000' }, { server: 'http://10.0.0.5:5000' }],
  ['_default', { server: 'https://all.example' }, { server: 'https://all.example' }],
])('renders the server of %s given %j', async (name, registry, expected) => {
  const host = { 'https://mirror.example': { capabilities: ['pull', 'resolve'] } };
  expect(parseToml(await hostsToml(name, registry))).toEqual({ ...expected, host });
});

it('keeps the mirror order and applies the options to each mirror', async () => {
  const text = await hostsToml('quay.io', {
    mirrors: ['https://b.example', 'https://a.example'],
    overridePath: true,
    skipVerify: true,
  });
  const options = { capabilities: ['pull', 'resolve'], override_path: true, skip_verify: true };
  expect(parseToml(text)).toMatchObject({ host: { 'https://a.example': options, 'https://b.example': options } });
  expect(text.indexOf('b.example')).toBeLessThan(text.indexOf('a.example'));
});

/** A stub registry that returns 404 and records each request under `name`. */
async function emptyRegistry(name: string, requests: string[]): Promise<string> {
  const server = createServer((request, response) => {
    requests.push(`${name} ${request.url}`);
    response.writeHead(404).end();
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  onTestFinished(() => void server.close());
  const address = server.address();
  return `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
}

it.each([
  [false, '/v2/library/busybox/manifests/1?ns=docker.io'],
  [true, '/library/busybox/manifests/1?ns=docker.io'],
])('a real containerd tries the mirrors in order, then the registry (overridePath %s)', async (overridePath, path) => {
  const requests: string[] = [];
  const [first, second, server] = await Promise.all(
    ['first', 'second', 'server'].map((name) => emptyRegistry(name, requests)),
  );
  const folder = join(await tempDir(), 'certs.d');
  mkdirSync(join(folder, 'docker.io'), { recursive: true });
  const text = await hostsToml('docker.io', { mirrors: [first, second], server, overridePath });
  writeFileSync(join(folder, 'docker.io/hosts.toml'), text);
  const ctr = await startContainerd('version = 2\n');
  await ctr('content', 'fetch', '--hosts-dir', folder, 'docker.io/library/busybox:1');
  const inOrder = [...new Set(requests)].filter((line) => line.includes('/manifests/'));
  expect(inOrder).toEqual([`first ${path}`, `second ${path}`, 'server /v2/library/busybox/manifests/1?ns=docker.io']);
});

it('a real containerd sends the credentials, and the file has mode 0600', async () => {
  const authorizations: string[] = [];
  const server = createServer((request, response) => {
    authorizations.push(request.headers.authorization ?? 'anonymous');
    response.writeHead(404).end();
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  onTestFinished(() => void server.close());
  const address = server.address();
  const url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
  const registry = { mirrors: [url], server: url, user: 'puller', password: secret('s3same-öffne') };
  const vars = { version: '1.6.33', source: sources, sandboxImage: 'pause.example/pause:3.9' };
  const plan = await planRole(containerd({ ...vars, registries: { 'registry.example': registry } }));
  const folder = await tempDir();
  const resource = plan.resources.find(({ id }) => id.endsWith('/hosts.toml'));
  const written = join(folder, 'registry.example/hosts.toml');
  // The diff never contains the secret, so capture the content from the stdin of the write.
  if (resource === undefined) throw new Error('there is no hosts.toml');
  const diff = JSON.stringify(resource.diff({ type: 'absent' }, { changed: () => false }));
  expect(diff).toContain('0600 root:root');
  expect(diff).not.toContain('s3same');
  const inputs: unknown[] = [];
  const host = {
    host: 'x',
    upload: () => Promise.reject(new Error()),
    run: async (_: unknown, options?: WriteOptions) => {
      inputs.push(options?.stdin);
      return { code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 0 };
    },
  };
  await resource.apply(host, { type: 'absent' }, { changed: () => false });
  const [text] = inputs;
  mkdirSync(join(folder, 'registry.example'), { recursive: true });
  writeFileSync(written, isSecret<string>(text) ? reveal(text) : 'no secret');
  const ctr = await startContainerd('version = 2\n');
  await ctr('content', 'fetch', '--hosts-dir', folder, 'registry.example/tool:1');
  const basic = `Basic ${Buffer.from('puller:s3same-öffne').toString('base64')}`;
  expect(new Set(authorizations)).toEqual(new Set([basic]));
});
