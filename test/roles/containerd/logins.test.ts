import { parse } from 'smol-toml';
import { describe, expect, it } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { isSecret, reveal } from '../../../lib/core/secret.ts';
import type { WriteOptions } from '../../../lib/resources/contract.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { sources } from '../../support/release-archive.ts';

const vars = { version: '1.7.20', source: sources, sandboxImage: 'registry.example/pause:3.9' };
const plan = (overrides: object) => planRole(containerd({ ...vars, ...overrides }));

/** Returns the text that a secret file receives. The writer is a stub. */
async function secretContent(overrides: object, path: string): Promise<string | undefined> {
  const resource = (await plan(overrides)).resources.find(({ id }) => id === path);
  const inputs: unknown[] = [];
  const run = async (_: unknown, options?: WriteOptions) => {
    inputs.push(options?.stdin);
    return { code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 0 };
  };
  await resource?.apply({ host: 'x', upload: async () => {}, run }, { type: 'absent' }, { changed: () => false });
  return isSecret<string>(inputs[0]) ? reveal(inputs[0]) : undefined;
}

const hostsToml = async (overrides: object, name: string) =>
  parse((await secretContent(overrides, `/etc/containerd/certs.d/${name}/hosts.toml`)) ?? '');
const configToml = (overrides: object) => secretContent(overrides, '/etc/containerd/config.toml');

const login = { user: 'robot$team+ci', password: `p"a\\s's %40ö#$` };
const header = { authorization: `Basic ${Buffer.from(`${login.user}:${login.password}`).toString('base64')}` };
const open = { capabilities: ['pull', 'resolve'] };
const [inner, outer] = ['http://cache.example:5000', 'https://mirror.example'];
const hub = 'https://registry-1.docker.io';

describe('a login is sent only to its address', () => {
  it.each<[string, object, string, object]>([
    [
      'a mirror',
      { registries: { 'docker.io': { mirrors: [inner, outer] } }, logins: { 'cache.example:5000': login } },
      'docker.io',
      { server: hub, host: { [inner]: { ...open, header }, [outer]: open } },
    ],
    [
      'the registry behind mirrors',
      { registries: { 'docker.io': { mirrors: [outer] } }, logins: { 'docker.io': login } },
      'docker.io',
      { server: hub, header, host: { [outer]: open } },
    ],
    [
      'Docker Hub by its old name',
      { logins: { 'index.docker.io': login } },
      'docker.io',
      { server: hub, header, host: {} },
    ],
    [
      'a registry without mirrors',
      { registries: { 'r.example': { ...login, skipVerify: true } } },
      'r.example',
      { server: 'https://r.example', skip_verify: true, header, host: {} },
    ],
    [
      'a registry that keeps the default mirrors',
      { registries: { _default: { mirrors: [outer] } }, logins: { 'r.example': login } },
      'r.example',
      { server: 'https://r.example', header, host: { [outer]: open } },
    ],
    [
      'the mirror whose URL contains it',
      {
        registries: {
          _default: {
            mirrors: [`https://robot$team+ci:${encodeURIComponent(login.password).replace("'", '%27')}@mirror.example`],
          },
        },
      },
      '_default',
      { host: { [outer]: { ...open, header } } },
    ],
  ])('%s', async (_, overrides, name, expected) => {
    expect(await hostsToml(overrides, name)).toEqual(expected);
  });
});

describe('config.toml', () => {
  const logins = { 'docker.io': login, 'r.example:5000': login };
  const auth = { auth: { username: login.user, password: login.password } };

  it.each([
    ['1.6.33', 'io.containerd.grpc.v1.cri'],
    ['1.7.20', 'io.containerd.grpc.v1.cri'],
    ['2.0.11', 'io.containerd.cri.v1.images'],
  ])('has the logins for token services on %s', async (version, plugin) => {
    expect(parse((await configToml({ version, logins })) ?? '')).toMatchObject({
      plugins: { [plugin]: { registry: { configs: { 'registry-1.docker.io': auth, 'r.example:5000': auth } } } },
    });
  });

  it.each<[string, object]>([
    ['2.1.0', { logins }],
    ['1.7.20', { registries: { 'quay.io': { mirrors: [outer], ...login } } }],
  ])('is unchanged on %s by %j', async (version, overrides) => {
    const path = '/etc/containerd/config.toml';
    expect(plannedContent(await plan({ version, ...overrides }), path)).toBe(
      plannedContent(await plan({ version }), path),
    );
  });
});

it.each<[object, string]>([
  [{ logins: { _default: login } }, 'every registry'],
  [{ registries: { _default: login } }, 'every registry'],
  [{ logins: { 'r.example': { ...login, user: 'a:b' } } }, 'colon'],
  [{ registries: { 'r.example': { user: 'a' } } }, 'only one of'],
  [{ registries: { 'r.example': { overridePath: true } } }, 'only to mirrors'],
  [{ registries: { 'r.example': { mirrors: [outer, outer] } } }, 'twice'],
  [
    { registries: { 'a.io': { server: outer, ...login }, 'b.io': { server: 'https://x:y@mirror.example' } } },
    'two different',
  ],
  [{ proxy: { http: inner, https: inner, except: ['a" "B=c'] } }, 'except'],
])('rejects %j before connecting', async (overrides, message) => {
  await expect(plan(overrides)).rejects.toMatchObject({ code: 'BadInput', message: expect.stringContaining(message) });
});

describe('the proxy', () => {
  const proxy = (url: string) => ({ proxy: { http: url, https: url, except: ['.svc'] } });

  it('has its % doubled in the unit', async () => {
    const unit = plannedContent(await plan(proxy('http://proxy.example/a%20b')), 'containerd.service');
    expect(unit).toContain('"HTTPS_PROXY=http://proxy.example/a%%20b"\nEnvironment="NO_PROXY=.svc"\n');
  });

  it('keeps its password out of the unit', async () => {
    const overrides = proxy('http://svc:100%@$x@proxy.example');
    expect(plannedContent(await plan(overrides), 'containerd.service')).not.toContain('proxy.example');
    expect(await secretContent(overrides, '/etc/containerd/proxy.env')).toContain(
      "HTTPS_PROXY='http://svc:100%25%40%24x@proxy.example'\n",
    );
  });
});
