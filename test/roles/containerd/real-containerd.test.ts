import { join } from 'node:path';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { z } from 'zod';
import { defineRole, file } from '../../../lib/index.ts';
import { plannedContent, planRole } from '../../../lib/testing/index.ts';
import { requiredSettings } from '../../../roles/containerd/config.ts';
import { effectiveConfig as effective } from '../../../roles/containerd/effective-config.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { containerdBinDir, dumpContainerdConfig, startContainerd } from '../../support/real-containerd.ts';
import { serveRelease, shellStub, sources } from '../../support/release-archive.ts';
import { applyRole, createRoleMachine } from '../../support/role-machine.ts';
import { parseToml } from '../../support/toml.ts';

// Each script mounts its machine anew: seconds, and more where others work on the same processors.
vi.setConfig({ testTimeout: 60_000 });

const vars = { version: '1.6.33', source: sources, sandboxImage: 'registry.example/k8s/pause:3.9' };
const configOf = async (more: object = {}): Promise<string> =>
  plannedContent(await planRole(containerd({ ...vars, ...more })), '/etc/containerd/config.toml');

// The first time it has to come from a package.
beforeAll(() => void containerdBinDir(), 120_000);

describe('config.toml as a real containerd 1.6 understands it', () => {
  it('has what the kubelet needs', async () => {
    const cri = expect.objectContaining({
      sandbox_image: 'registry.example/k8s/pause:3.9',
      restrict_oom_score_adj: false,
      registry: expect.objectContaining({ config_path: '/etc/containerd/certs.d' }),
      containerd: expect.objectContaining({
        default_runtime_name: 'runc',
        runtimes: {
          runc: expect.objectContaining({
            runtime_type: 'io.containerd.runc.v2',
            options: expect.objectContaining({ SystemdCgroup: true, BinaryName: '/usr/local/sbin/runc' }),
          }),
        },
      }),
    });
    expect(parseToml(await dumpContainerdConfig(await configOf()))).toMatchObject({
      disabled_plugins: [],
      plugins: { 'io.containerd.grpc.v1.cri': cri },
    });
  });

  it('takes the rest from the vars', async () => {
    const extra = '[debug]\n  level = "debug"\n\n[plugins."io.containerd.grpc.v1.cri".cni]\n  max_conf_num = 7';
    const config = await dumpContainerdConfig(await configOf({ restrictOomScoreAdj: true, extra }));
    expect(parseToml(config)).toMatchObject({
      debug: { level: 'debug' },
      plugins: { 'io.containerd.grpc.v1.cri': { restrict_oom_score_adj: true, cni: { max_conf_num: 7 } } },
    });
  });

  it('lets the CRI plugin start, so that the gate opens', async () => {
    const ctr = await startContainerd(await configOf());
    expect(await ctr('plugins', 'ls')).toMatch(/^io\.containerd\.grpc\.v1 +cri +.* ok *$/m);
  });
});

it('config.toml of containerd 2 is TOML', async () => {
  const runc = {
    runtime_type: 'io.containerd.runc.v2',
    options: { SystemdCgroup: true, BinaryName: '/usr/local/sbin/runc' },
  };
  expect(parseToml(await configOf({ version: '2.0.1' }))).toEqual({
    version: 3,
    plugins: {
      'io.containerd.cri.v1.images': {
        pinned_images: { sandbox: 'registry.example/k8s/pause:3.9' },
        registry: { config_path: '/etc/containerd/certs.d' },
      },
      'io.containerd.cri.v1.runtime': {
        restrict_oom_score_adj: false,
        containerd: { default_runtime_name: 'runc', runtimes: { runc } },
      },
    },
  });
});

describe('on a machine', () => {
  const source = () =>
    serveRelease({
      'bin/containerd': shellStub(
        `[ ! -e /etc/says-otherwise ] || exec echo nothing\nexec ${join(containerdBinDir(), 'containerd')} "$@"`,
      ),
      'bin/containerd-shim-runc-v2': shellStub(':'),
      'bin/ctr': shellStub('echo "io.containerd.grpc.v1    cri    linux/amd64    ok    "'),
      'bin/containerd-stress': shellStub(':'),
    });

  it('installs, then finds all as wished; a mirror needs no restart, a new setting does', async () => {
    const host = await createRoleMachine();
    const given = { ...vars, source: await source() };
    const run = async (more: object = {}) => applyRole(host, containerd({ ...given, ...more }));
    expect(await run()).toEqual([
      'archive containerd',
      'file /etc/containerd/config.toml',
      'unit containerd.service',
      'service containerd.service',
    ]);
    expect(await host.get('/usr/local/bin/ctr')).toContain('cri');
    expect(await host.get('/usr/local/bin/containerd-stress')).toBeUndefined();
    expect(await run()).toEqual([]);
    const registries = { 'quay.io': { mirrors: ['https://mirror.example'] } };
    expect(await run({ registries })).toEqual(['file /etc/containerd/certs.d/quay.io/hosts.toml']);
    expect(await run({ registries, restrictOomScoreAdj: true })).toEqual([
      'file /etc/containerd/config.toml',
      'service containerd.service',
    ]);
  });

  it.each<[string, string, string | undefined]>([
    ['its file was written since', '', '/etc/containerd/config.toml'],
    ['its program was', '', '/usr/local/bin/containerd'],
    ['there is a conf.d', '', '/etc/containerd/conf.d/more.toml'],
    ['the vars have extra', '[debug]\n  level = "info"', undefined],
  ])('containerd is asked again only when %s', async (_, extra, written) => {
    const host = await createRoleMachine();
    const step = containerd({ ...vars, source: await source(), extra });
    await applyRole(host, step);
    await host.put('/etc/says-otherwise', '');
    if (written !== undefined) {
      await applyRole(host, step);
      await host.put(written, (await host.get(written)) ?? '');
    }
    await expect(applyRole(host, step)).rejects.toThrow('effective configuration is not what Kubernetes needs');
  });

  it('what containerd cannot read never takes the place of a good config.toml', async () => {
    const host = await createRoleMachine();
    const given = { ...vars, source: await source() };
    await applyRole(host, containerd(given));
    const good = await host.get('/etc/containerd/config.toml');
    const broken = containerd({ ...given, extra: '[debug]\n  level = 5' });
    await expect(applyRole(host, broken)).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await host.get('/etc/containerd/config.toml')).toBe(good);
  });

  it('what another file makes of the settings is seen by asking containerd', async () => {
    const host = await createRoleMachine();
    const given = { ...vars, source: await source() };
    const cri = '[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]\n  SystemdCgroup = false\n';
    await applyRole(host, containerd(given));
    const asRendered = await host.get('/etc/containerd/config.toml');
    const config = file('/etc/containerd/config.toml', {
      content: `imports = ["/etc/containerd/more.toml"]\n${asRendered}`,
    });
    const check = effective('/usr/local/bin/containerd', config, requiredSettings(2, vars.sandboxImage));
    await host.put('/etc/containerd/more.toml', 'version = 2\n');
    const asked = defineRole({
      name: 'asked',
      vars: z.strictObject({}),
      run: async ({ ensure }) => void (await ensure(config, check)),
    });
    await applyRole(host, asked({}));
    await host.put('/etc/containerd/more.toml', `version = 2\n${cri}`);
    await expect(applyRole(host, asked({}))).rejects.toMatchObject({ code: 'Refused' });
  });
});

describe('extra is refused before anything is contacted', () => {
  it.each([
    ['plugins turned off', 'disabled_plugins = [\n  "io.containerd.grpc.v1.cri",\n]', 'turns plugins off'],
    ['a key without a table', '# mine\noom_score = -5', "extra: 'oom_score = -5' would belong to the table before it"],
    [
      'a table that is there already',
      "[plugins . 'io.containerd.grpc.v1.cri']\n  max_container_log_line_size = 5",
      'extra and config.toml have a table in common',
    ],
    ['a table given twice', '[debug]\n[debug] # again', 'extra is no TOML: trying to redefine'],
  ])('%s', async (_, extra, message) => {
    await expect(planRole(containerd({ ...vars, extra }))).rejects.toMatchObject({
      code: 'BadInput',
      message: expect.stringContaining(message),
    });
  });

  it.each([2, 3])('every table of the layout %i that is there already', async (layout) => {
    const version = layout === 2 ? '1.7.20' : '2.0.1';
    const text = await configOf({ version });
    const tables = text.split('\n').filter((line) => line.startsWith('['));
    expect(tables.length).toBeGreaterThan(4);
    for (const table of tables) {
      await expect(planRole(containerd({ ...vars, version, extra: table }))).rejects.toThrow('have a table in common');
    }
  });
});
