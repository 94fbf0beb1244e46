import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import { file } from '../../../lib/resources/files/file.ts';
import { configVersion, parseDump, requiredSettings } from '../../../roles/containerd/config.ts';
import { effectiveConfig } from '../../../roles/containerd/config-file.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { sources } from '../../support/release-archive.ts';
import { converge, probeOn, shells, tempDir } from '../../support/resource-harness.ts';

const vars = { version: '1.6.33', source: sources, sandboxImage: 'registry.k8s.io/pause:3.9' };
const registries = {
  'docker.io': { mirrors: ['https://one.example', 'https://two.example/v2/hub'], overridePath: true },
  'mirror:5000': { mirrors: ['http://mirror:5000'], server: 'http://mirror:5000', skipVerify: true },
  _default: { mirrors: ['https://all.example'] },
};
const dump = parseDump(readFileSync(new URL('../../fixtures/containerd/dump-1.6.20.toml', import.meta.url), 'utf8'));

describe('containerd', () => {
  it.each(['rhel', 'debian'] as const)('plans the same resources on %s', async (family) => {
    expect(resourceTitles(await planRole(containerd({ ...vars, registries }), { family }))).toEqual([
      'conflicts containerd containerd.io docker.io docker-ce',
      'directories containerd data',
      'takeover containerd',
      'archive containerd',
      'file /etc/containerd/certs.d/docker.io/hosts.toml',
      'file /etc/containerd/certs.d/mirror:5000/hosts.toml',
      'file /etc/containerd/certs.d/_default/hosts.toml',
      "command finish an interrupted change of containerd's settings",
      'file /etc/containerd/config.toml',
      'unit containerd.service',
      'effective containerd config',
      'command devices cgroups',
      'service containerd.service',
      'gate containerd CRI plugin is ready',
      'unit containerd.service.d/konverge-order.conf',
      'credentials no longer in the vars',
    ]);
  });

  it.each([
    ['1.6.33', 2],
    ['1.7.20', 2],
    ['2.0.1', 3],
  ] as const)('renders a config for %s with all that Kubernetes needs', async (version, configFormat) => {
    const text = plannedContent(await planRole(containerd({ ...vars, version })), '/etc/containerd/config.toml');
    expect(text).toMatchSnapshot(version);
    const settings = parseDump(text);
    for (const { table, key, value } of requiredSettings(configFormat, vars.sandboxImage)) {
      expect(settings.get(`${table}|${key}`)).toBe(value);
    }
  });

  it('puts the extra TOML last', async () => {
    const plan = await planRole(
      containerd({ ...vars, extra: '[debug]\n  level = "debug"\n', restrictOomScoreAdj: true }),
    );
    const text = plannedContent(plan, '/etc/containerd/config.toml');
    expect(text).toMatch(/config_path = ".*"\n\n\[debug\]\n {2}level = "debug"\n$/);
    expect(text).toContain('restrict_oom_score_adj = true');
  });

  it('writes the mirrors in order, and the real server of docker.io', async () => {
    const plan = await planRole(containerd({ ...vars, registries }));
    for (const name of Object.keys(registries)) {
      expect(plannedContent(plan, `/etc/containerd/certs.d/${name}/hosts.toml`)).toMatchSnapshot(name);
    }
  });

  it("uses the archive for the host's architecture", async () => {
    const {
      resources: [, , , binaries],
    } = await planRole(containerd(vars), { facts: { arch: 'arm64' } });
    expect(binaries?.evidence?.digest).toBe(sources.arm64.sha256);
    const amd64Only = containerd({ ...vars, source: { amd64: sources.amd64 } });
    await expect(planRole(amd64Only, { facts: { arch: 'arm64' } })).rejects.toThrow('arm64');
  });

  it.each([
    [{ version: '1.5.9' }, 'containerd 1.5.9 is not supported'],
    [{ version: 'latest' }, /version.*latest|latest.*version/s],
    [{ sandboxImage: 'pause' }, /sandboxImage.*tag/s],
    [{ extra: '[plugins."io.containerd.grpc.v1.cri".registry.mirrors]' }, 'registry.mirrors'],
    [{ registries: { 'docker.io': { mirrors: ['https://x'], server: 'https://docker.io' } } }, 'registry-1.docker.io'],
    [{ registries: { 'https://docker.io': { mirrors: ['https://x'] } } }, /https:\/\/docker\.io.*registry/s],
    [{ registries: { 'quay.io': { mirrors: ['https://x"y'] } } }, /mirrors.*URL/s],
  ])('rejects %j before connecting', async (wrong, message) => {
    await expect(planRole(containerd({ ...vars, ...wrong }))).rejects.toThrow(message);
  });

  it('has a unit that lets containers outlive a restart', async () => {
    const unit = plannedContent(await planRole(containerd(vars)), 'containerd.service');
    expect(unit).toMatch(/^Delegate=yes$/m);
    expect(unit).toMatch(/^KillMode=process$/m);
    expect(unit).toMatch(/^LimitNOFILE=1048576$/m);
  });

  it.runIf(existsSync('/usr/bin/systemd-analyze'))('has a unit that passes systemd-analyze verify', async () => {
    const path = join(await tempDir(), 'containerd.service');
    const unit = plannedContent(await planRole(containerd(vars)), 'containerd.service');
    writeFileSync(path, unit.replace('/usr/local/bin/containerd', '/bin/true'));
    const script = 'systemd-analyze verify "$1" 2>&1 | grep containerd.service || :';
    expect(execFileSync('sh', ['-c', script, 'sh', path], { encoding: 'utf8' })).toBe('');
  });
});

describe('the effective configuration', () => {
  const required = requiredSettings(2, 'registry.k8s.io/pause:3.9');
  const check = effectiveConfig(
    '/usr/local/bin/containerd',
    file('/etc/containerd/config.toml', { content: '' }),
    required,
  );

  it('accepts the config dump of containerd 1.6.20 for the rendered file', () => {
    expect(check.refuse?.(dump)).toBeUndefined();
  });

  it('rejects overridden settings and lists each one', () => {
    const wrong = new Map(dump);
    wrong.set('plugins."io.containerd.grpc.v1.cri"|sandbox_image', 'registry.k8s.io/pause:3.6');
    wrong.set('|disabled_plugins', '["io.containerd.grpc.v1.cri"]');
    wrong.delete(`${required[2]?.table}|SystemdCgroup`);
    expect(check.refuse?.(wrong)?.message).toMatch(
      /: sandbox_image is registry.k8s.io\/pause:3.6, must be registry.k8s.io\/pause:3.9; SystemdCgroup is not set, must be true; disabled_plugins is \["io.containerd.grpc.v1.cri"\], must not include cri$/,
    );
  });

  it.each(shells)('is checked only after the managed file is written, in %s', async (shell) => {
    const folder = await tempDir();
    const program = join(folder, 'containerd');
    writeFileSync(program, '#!/bin/sh\necho "SystemdCgroup = false"\n', { mode: 0o755 });
    const config = file(join(folder, 'config.toml'), { content: 'managed' });
    const resource = effectiveConfig(program, config, required);
    expect(await probeOn(shell, resource)).toBeUndefined();
    writeFileSync(config.id, 'from the package');
    expect(await probeOn(shell, resource)).toBeUndefined();
    writeFileSync(config.id, 'managed');
    await expect(converge(shell, resource)).rejects.toThrow('SystemdCgroup is not set, must be true');
  });

  it.each([
    ['1.5.18', undefined],
    ['1.6.0', 2],
    ['2.1.3', 3],
    ['3.0.0', undefined],
  ])('containerd %s uses config version %s', (version, configFormat) => {
    expect(configVersion(version)).toBe(configFormat);
  });
});
