import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { defineRole, file } from '../../../lib/index.ts';
import { sh } from '../../../lib/script/sh.ts';
import { requiredSettings } from '../../../roles/containerd/config.ts';
import { effectiveConfig as effective } from '../../../roles/containerd/config-file.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { containerdBinDir, dumpContainerdConfig, startContainerd } from '../../support/real-containerd.ts';
import { serveRelease, shellStub, sources } from '../../support/release-archive.ts';
import { runOn } from '../../support/resource-harness.ts';
import { applyRole, createRoleMachine } from '../../support/role-machine.ts';
import { parseToml } from '../../support/toml.ts';

const vars = { version: '1.6.33', source: sources, sandboxImage: 'registry.example/k8s/pause:3.9' };
const renderConfig = async (overrides: object = {}): Promise<string> =>
  plannedContent(await planRole(containerd({ ...vars, ...overrides })), '/etc/containerd/config.toml');

// The first run may have to download the containerd package.
beforeAll(() => void containerdBinDir());

describe('config.toml parsed by a real containerd 1.6', () => {
  it('has the settings that the kubelet needs', async () => {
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
    expect(parseToml(await dumpContainerdConfig(await renderConfig()))).toMatchObject({
      disabled_plugins: [],
      plugins: { 'io.containerd.grpc.v1.cri': cri },
    });
  });

  it('includes restrictOomScoreAdj and extra', async () => {
    const extra = '[debug]\n  level = "debug"\n\n[plugins."io.containerd.grpc.v1.cri".cni]\n  max_conf_num = 7';
    const config = await dumpContainerdConfig(await renderConfig({ restrictOomScoreAdj: true, extra }));
    expect(parseToml(config)).toMatchObject({
      debug: { level: 'debug' },
      plugins: { 'io.containerd.grpc.v1.cri': { restrict_oom_score_adj: true, cni: { max_conf_num: 7 } } },
    });
  });

  it('lets the CRI plugin start with another default runtime and a float', async () => {
    const table = '[plugins."io.containerd.grpc.v1.cri".containerd';
    const extra = `oom_score = 0\n${table}]\ndefault_runtime_name = "nvidia"\n${table}.runtimes.nvidia]
runtime_type = "io.containerd.runc.v2"\n[plugins."io.containerd.gc.v1.scheduler"]\npause_threshold = 0.0`;
    const ctr = await startContainerd(await renderConfig({ extra }));
    expect(await ctr('plugins', 'ls')).toMatch(/^io\.containerd\.grpc\.v1 +cri +.* ok *$/m);
  });

  it('lets the CRI plugin start', async () => {
    const ctr = await startContainerd(await renderConfig());
    expect(await ctr('plugins', 'ls')).toMatch(/^io\.containerd\.grpc\.v1 +cri +.* ok *$/m);
  });
});

it('config.toml for containerd 2 is valid TOML with the expected tables', async () => {
  const runc = {
    runtime_type: 'io.containerd.runc.v2',
    options: { SystemdCgroup: true, BinaryName: '/usr/local/sbin/runc' },
  };
  expect(parseToml(await renderConfig({ version: '2.0.1' }))).toEqual({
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

describe('in a sandbox', () => {
  const source = () =>
    serveRelease({
      'bin/containerd': shellStub(
        `[ ! -e /etc/empty-dump ] || exec echo nothing\nexec ${join(containerdBinDir(), 'containerd')} "$@"`,
      ),
      'bin/containerd-shim-runc-v2': shellStub(':'),
      'bin/ctr': shellStub('echo "io.containerd.grpc.v1    cri    linux/amd64    ok    "'),
      'bin/containerd-stress': shellStub(':'),
    });

  it('installs idempotently; a new setting restarts containerd, a new mirror does not', async () => {
    const host = await createRoleMachine();
    const roleVars = { ...vars, source: await source() };
    const run = async (overrides: object = {}) => applyRole(host, containerd({ ...roleVars, ...overrides }));
    expect(await run()).toEqual([
      'archive containerd',
      'file /etc/containerd/config.toml',
      'unit containerd.service',
      'service containerd.service',
      'unit containerd.service.d/konverge-order.conf',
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
    ['config.toml was rewritten', '', '/etc/containerd/config.toml'],
    ['the binary was rewritten', '', '/usr/local/bin/containerd'],
    ['conf.d exists', '', '/etc/containerd/conf.d/more.toml'],
    ['extra is set', '[debug]\n  level = "info"', undefined],
  ])('rechecks the effective configuration only if %s', async (_, extra, written) => {
    const host = await createRoleMachine();
    const step = containerd({ ...vars, source: await source(), extra });
    await applyRole(host, step);
    await host.put('/etc/empty-dump', '');
    if (written !== undefined) {
      await applyRole(host, step);
      await host.put(written, (await host.get(written)) ?? '');
    }
    await expect(applyRole(host, step)).rejects.toThrow('effective configuration does not meet the requirements');
  });

  it('moves the data root only while no containers run', async () => {
    const host = await createRoleMachine();
    const base = { ...vars, source: await source(), extra: 'state = "/opt/state"' };
    const move = (root: string) => applyRole(host, containerd({ ...base, root }));
    await move('/opt/first');
    await host.put('/opt/state/io.containerd.runtime.v2.task/k8s.io/abc/init.pid', '1');
    expect(await move('/opt/first/')).toEqual([]);
    await expect(move('/opt/second')).rejects.toMatchObject({
      code: 'Refused',
      message: expect.stringContaining('root from /opt/first to /opt/second'),
    });
    await expect(applyRole(host, containerd({ ...base, root: '/opt/first', extra: '' }))).rejects.toThrow(
      'state from /opt/state to /run/containerd',
    );
    await runOn('dash', sh`mkdir /opt/first && ln -s first /opt/alias`, host.environment);
    expect(await move('/opt/alias')).toContain('service containerd.service');
    await runOn('dash', sh`rm -r /opt/state/io.containerd.runtime.v2.task/k8s.io/abc`, host.environment);
    expect(await move('/opt/second')).toContain('service containerd.service');
  });

  it('keeps passwords in files that only root can read, and removes them with their vars', async () => {
    const host = await createRoleMachine();
    const base = { ...vars, source: await source() };
    const url = 'http://svc:open-sesame@proxy.example:3128';
    const step = containerd({
      ...base,
      proxy: { http: url, https: url, except: [] },
      logins: { 'quay.io': { user: 'robot$ci', password: 'open-sesame' } },
    });
    const listFiles = async (perm: string) =>
      (
        await runOn(
          'dash',
          sh`find /etc/containerd /etc/systemd/system -type f -perm ${perm} -exec grep -lE 'sesame|Basic ' {} +`,
          host.environment,
        )
      ).stdout.toString();
    await applyRole(host, step);
    expect(await applyRole(host, step)).toEqual([]);
    expect((await listFiles('600')).trim().split('\n')).toHaveLength(3);
    expect(await applyRole(host, containerd(base))).toContain('credentials no longer in the vars');
    expect(await listFiles('600')).toMatch(/^\/etc\/containerd\/config\.toml\..*~\n$/);
    expect(await listFiles('-004')).toBe('');
  });

  it('keeps the current config.toml if containerd rejects the new one', async () => {
    const host = await createRoleMachine();
    const roleVars = { ...vars, source: await source() };
    await applyRole(host, containerd(roleVars));
    const good = await host.get('/etc/containerd/config.toml');
    const broken = containerd({ ...roleVars, extra: '[debug]\n  level = 5' });
    await expect(applyRole(host, broken)).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await host.get('/etc/containerd/config.toml')).toBe(good);
  });

  it('rejects a setting that an imported file overrides', async () => {
    const host = await createRoleMachine();
    const roleVars = { ...vars, source: await source() };
    const cri = '[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]\n  SystemdCgroup = false\n';
    await applyRole(host, containerd(roleVars));
    const asRendered = await host.get('/etc/containerd/config.toml');
    const config = file('/etc/containerd/config.toml', {
      content: `imports = ["/etc/containerd/more.toml"]\n${asRendered}`,
    });
    const check = effective('/usr/local/bin/containerd', config, requiredSettings(2, vars.sandboxImage));
    await host.put('/etc/containerd/more.toml', 'version = 2\n');
    const checkRole = defineRole({
      name: 'check-config',
      vars: z.strictObject({}),
      run: async ({ ensure }) => {
        await ensure(config, check);
      },
    });
    await applyRole(host, checkRole({}));
    await host.put('/etc/containerd/more.toml', `version = 2\n${cri}`);
    await expect(applyRole(host, checkRole({}))).rejects.toMatchObject({ code: 'Refused' });
  });
});
