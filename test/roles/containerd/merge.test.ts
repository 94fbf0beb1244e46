import * as fc from 'fast-check';
import { parse } from 'smol-toml';
import { describe, expect, it } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { parseDump } from '../../../roles/containerd/config.ts';
import { effectiveConfig } from '../../../roles/containerd/config-file.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { formatToml, readToml } from '../../../roles/containerd/toml.ts';
import { sources } from '../../support/release-archive.ts';

const vars = { version: '1.7.20', source: sources, sandboxImage: 'registry.example/pause:3.9' };
const plan = (overrides: object) => planRole(containerd({ ...vars, ...overrides }));
const render = async (overrides: object): Promise<string> =>
  plannedContent(await plan(overrides), '/etc/containerd/config.toml');
const cri = 'plugins."io.containerd.grpc.v1.cri"';
const runtime = 'plugins."io.containerd.cri.v1.runtime"';
const inCri = (table: object) => ({ plugins: { 'io.containerd.grpc.v1.cri': table } });

describe('extra is merged into config.toml', () => {
  it.each<[string, object]>([
    ['root = "/data/containerd/"', { root: '/data/containerd' }],
    ['root = "/home/containerd"', { root: '/home/containerd' }],
    ['# mine\nimports = ["/etc/containerd/conf.d/*.toml"]', { imports: ['/etc/containerd/conf.d/*.toml'] }],
    ['version = 2\noom_score = -5', { oom_score: -5 }],
    ['debug.level = "warn"', { debug: { level: 'warn' } }],
    ['disabled_plugins = ["io.containerd.nri.v1.nri"]', { disabled_plugins: ['io.containerd.nri.v1.nri'] }],
    [`[${cri}]\nenable_cdi = true\nsandbox_image = "${vars.sandboxImage}"`, inCri({ enable_cdi: true })],
    [`[${cri}.containerd]\nsnapshotter = "zfs"`, inCri({ containerd: { snapshotter: 'zfs' } })],
    [`[${cri}.cni]\nbin_dir = "/opt/cni/bin"`, inCri({ cni: { bin_dir: '/opt/cni/bin' } })],
    [
      `[${cri}.containerd.runtimes]\nrunc = { options = { BinaryName = "/usr/bin/crun" } }`,
      inCri({ containerd: { runtimes: { runc: { options: { BinaryName: '/usr/bin/crun' } } } } }),
    ],
    [
      `imports = ["gpu.toml"]\n[${cri}.containerd]\ndefault_runtime_name = "nvidia"`,
      inCri({ containerd: { default_runtime_name: 'nvidia' } }),
    ],
  ])('%s', async (extra, expected) => {
    const config = parse(await render({ extra }));
    expect(config).toMatchObject(expected);
    expect(config).toMatchObject({
      version: 2,
      ...inCri({
        sandbox_image: vars.sandboxImage,
        registry: { config_path: '/etc/containerd/certs.d' },
        containerd: { runtimes: { runc: { options: { SystemdCgroup: true } } } },
      }),
    });
  });

  it("gives another default runtime the kubelet's cgroup driver", async () => {
    const extra = `[${runtime}.containerd]\ndefault_runtime_name = "nvidia"
[${runtime}.containerd.runtimes.nvidia]\nruntime_type = "io.containerd.runc.v2"\noptions.BinaryName = "nv"`;
    const nvidia = { options: { BinaryName: 'nv', SystemdCgroup: true } };
    expect(parse(await render({ version: '2.1.4', extra }))).toMatchObject({
      plugins: { 'io.containerd.cri.v1.runtime': { containerd: { runtimes: { nvidia, runc: {} } } } },
    });
  });

  it.each([
    '# only a comment',
    '# why\n[debug]\n    level="warn" # sic',
    `[${cri}.containerd.runtimes.kata]\nx = 1.50`,
  ])('keeps the text of tables that are only added: %s', async (extra) => {
    expect(await render({ extra: `${extra}\n\n` })).toBe(`${await render({})}\n${extra}\n`);
  });

  it('preserves any string and the type of numbers', async () => {
    const value = fc.oneof(fc.string({ unit: 'binary' }), fc.bigInt(-(2n ** 62n), 2n ** 62n), fc.integer());
    await fc.assert(
      fc.property(fc.string(), value, (key, item) => {
        const table = { plugins: { [`a${key}`]: { item } } };
        expect(readToml(formatToml(table))).toEqual(table);
      }),
      { seed: 1 },
    );
  });
});

it.each([
  ['2.2.7', '', 3],
  ['2.3.4', '', 4],
  ['2.3.4', 'version = 4\ndebug.level = "warn"', 4],
  ['2.3.4', '[plugins."io.containerd.server.v1.metrics"]\naddress = "127.0.0.1:1338"', 4],
  ['2.3.4', '[metrics]\naddress = "127.0.0.1:1338"', 3],
  ['2.3.4', 'version = 3', 3],
])('containerd %s with %j gets config version %i', async (version, extra, expected) => {
  expect(parse(await render({ version, extra }))).toMatchObject({ version: expected });
});

describe('the data root', () => {
  it('makes containerd wait for its disk', async () => {
    const unit = plannedContent(await plan({ root: '/data/containerd' }), 'containerd.service');
    expect(unit).toMatch(/^RequiresMountsFor=\/data\/containerd$/m);
  });

  it('changes nothing if it is the default', async () => {
    expect(await render({ root: '/var/lib/containerd' })).toBe(await render({}));
  });
});

it.each<[object, string]>([
  [{ extra: `[${cri}.registry."mirrors"."docker.io"]\nendpoint = ["x"]` }, 'extra: registry.mirrors'],
  [{ extra: `[${cri}]\nregistry = { mirrors = {} }` }, 'extra: registry.mirrors'],
  [{ extra: `[${cri}.registry.configs.x.auth]\nusername = "x"` }, 'containerd.logins'],
  [{ extra: `[${cri}.registry]\nconfig_path = ""` }, 'registry.config_path'],
  [{ extra: '["plugins"."io.containerd.grpc.v1.\\u0063ri"]\nsandbox_image = "x"' }, 'sandbox_image'],
  [{ extra: '[plugins]\n"io.containerd.cri.v1.images".pinned_images.sandbox = "x"', version: '2.0.1' }, 'sandbox'],
  [{ extra: `[${cri}.containerd.runtimes.runc.options]\nSystemdCgroup = false` }, 'SystemdCgroup'],
  [{ extra: `[${cri}.containerd.runtimes]\nrunc = "x"` }, 'SystemdCgroup'],
  [
    {
      extra: `[${cri}.containerd]\ndefault_runtime_name = "a"\nruntimes.a = { runtime_type = "x", options.SystemdCgroup = false }`,
    },
    'SystemdCgroup',
  ],
  [{ extra: `[${cri}.containerd]\ndefault_runtime_name = "nvidia"` }, 'nvidia is not defined'],
  [{ extra: '[grpc]\naddress = "/run/x.sock"' }, 'extra: grpc.address'],
  [{ extra: `[${cri}.cni]\nbin_dir = "/usr/lib/cni"` }, 'extra: cni.bin_dir'],
  [{ extra: '[plugins."io.containerd.server.v1.grpc"]\naddress = "/run/x.sock"', version: '2.3.4' }, 'grpc.address'],
  [{ extra: 'version = 4', version: '2.2.7' }, 'version must be 3'],
  [{ extra: 'version = 4\ngrpc.gid = 5', version: '2.3.4' }, 'must be 3 for this version of containerd with grpc'],
  [{ extra: 'version = 3' }, 'version must be 2'],
  [{ extra: '[debug]\n[debug]' }, 'not valid TOML'],
  [{ extra: '[debug\n' }, 'not valid TOML'],
  [{ extra: 'snapshotter = "zfs"' }, 'snapshotter is not a top-level key'],
  [{ extra: 'disabled_plugins = ["cri"]' }, 'disabled_plugins'],
  [{ extra: 'disabled_plugins = ["io.containerd.cri.v1.images"]', version: '2.0.1' }, 'disabled_plugins'],
  [{ extra: 'root = "data"' }, 'extra: root'],
  [{ extra: 'state = 5' }, 'extra: state'],
  [{ extra: 'root = "/data/a"', root: '/data/b' }, 'differs from containerd.root'],
  [{ root: '/var/lib' }, 'system directory'],
  [{ root: '/tmp/containerd' }, 'system directory'],
  [{ root: '/var/lib/kubelet/containerd' }, 'another program'],
])('rejects %j before connecting', async (overrides, message) => {
  await expect(plan(overrides)).rejects.toMatchObject({ code: 'BadInput', message: expect.stringContaining(message) });
});

it('refuses a default runtime that no imported file defines', () => {
  const check = effectiveConfig('containerd', { id: 'config.toml' }, []);
  const dump = `[${cri}.containerd]\ndefault_runtime_name = 'nvidia'\n`;
  expect(check.refuse?.(parseDump(dump))?.message).toContain('nvidia is not defined');
  expect(check.refuse?.(parseDump(`${dump}[${cri}.containerd.runtimes.nvidia]\nruntime_type = 'x'`))).toBeUndefined();
});
