import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { plannedContent, planRole, resourceTitles } from '../../entries/testing.ts';
import { runcPath } from '../../kube/paths.ts';
import { sh } from '../../lib/script/sh.ts';
import { buildkit } from '../../roles/buildkit/index.ts';
import { cniPlugins } from '../../roles/cni-plugins/index.ts';
import { containerd } from '../../roles/containerd/index.ts';
import { crictl } from '../../roles/crictl/index.ts';
import { nerdctl } from '../../roles/nerdctl/index.ts';
import { runc } from '../../roles/runc/index.ts';
import { serveArtifact, serveRelease, shellStub, sources } from '../support/release-archive.ts';
import { runOn } from '../support/resource-harness.ts';
import { applyRole, createRoleMachine } from '../support/role-machine.ts';
import { verifyUnits } from '../support/systemd-analyze.ts';
import { parseToml } from '../support/toml.ts';

// These tests download and install stub archives that have the layout of the upstream releases.

it('runc installs the executable release binary, and restores it if it was modified', async () => {
  const host = await createRoleMachine('/usr/sbin');
  // With its package hidden, the machine's own runc would count as installed by hand.
  await runOn('dash', sh`rm -f /usr/sbin/runc`, host.environment);
  const bytes = shellStub('echo runc version 1.1.12');
  const role = runc({ source: await serveArtifact(Buffer.from(bytes)) });
  const install = ['download /usr/local/sbin/runc'];
  expect(await applyRole(host, role)).toEqual(install);
  expect(await host.get(runcPath)).toBe(bytes);
  expect(await applyRole(host, role)).toEqual([]);
  await host.put(runcPath, 'another', 0o755);
  expect(await applyRole(host, role)).toEqual(install);
  expect(await host.get(runcPath)).toBe(bytes);
  await host.put(runcPath, bytes, 0o600);
  expect(await applyRole(host, role)).toEqual(install);
});

describe('cni-plugins', () => {
  const basePlugins =
    'bandwidth bridge dhcp firewall host-device host-local ipvlan loopback macvlan portmap ptp sbr static tuning vlan vrf';

  // The plugin lists come from the upstream tags.
  it.each([
    ['0.9.1', basePlugins],
    ['1.1.1', basePlugins],
    ['1.2.0', `${basePlugins} dummy`],
    ['1.3.0', `${basePlugins} dummy tap`],
    ['1.10.0', `${basePlugins} dummy tap`],
    ['2.0.0', `${basePlugins} dummy tap`],
  ])('installs exactly the plugins of release %s', async (version, names) => {
    const host = await createRoleMachine();
    const files = Object.fromEntries(
      [...names.split(' '), 'LICENSE'].map((name) => [`./${name}`, shellStub(`: ${name}`)]),
    );
    const role = cniPlugins({ version, source: await serveRelease(files) });
    expect(await applyRole(host, role)).toEqual(['archive cni-plugins']);
    for (const name of names.split(' ')) expect(await host.get(`/opt/cni/bin/${name}`)).toBe(shellStub(`: ${name}`));
    expect(await host.get('/opt/cni/bin/LICENSE')).toBeUndefined();
    expect(await applyRole(host, role)).toEqual([]);
  });

  it('restores a plugin that a package has overwritten', async () => {
    const host = await createRoleMachine();
    const files = Object.fromEntries(basePlugins.split(' ').map((name) => [name, shellStub(': release')]));
    const role = cniPlugins({ version: '1.1.1', source: await serveRelease(files) });
    await applyRole(host, role);
    await host.put('/opt/cni/bin/portmap', shellStub('the package'), 0o755);
    expect(await applyRole(host, role)).toEqual(['archive cni-plugins']);
    expect(await host.get('/opt/cni/bin/portmap')).toBe(shellStub(': release'));
  });
});

describe('crictl', () => {
  it.each([
    [{}, 'unix:///run/containerd/containerd.sock', 10],
    [{ timeout: 2 }, 'unix:///run/containerd/containerd.sock', 2],
  ])('with %j, installs the binary and sets both endpoints', async (overrides, socket, timeout) => {
    const host = await createRoleMachine();
    const role = crictl({ source: await serveRelease({ crictl: shellStub(': crictl') }), ...overrides });
    expect(await applyRole(host, role)).toEqual(['archive crictl', 'file /etc/crictl.yaml']);
    expect(await host.get('/usr/local/bin/crictl')).toBe(shellStub(': crictl'));
    expect(parse((await host.get('/etc/crictl.yaml')) ?? '')).toMatchObject({
      'runtime-endpoint': socket,
      'image-endpoint': socket,
      timeout,
    });
    expect(await applyRole(host, role)).toEqual([]);
  });
});

it('nerdctl installs only its binary and verifies registry certificates', async () => {
  const host = await createRoleMachine();
  const files = { nerdctl: shellStub(': nerdctl'), 'containerd-rootless.sh': shellStub(':') };
  const role = nerdctl({ source: await serveRelease(files), namespace: 'ci' });
  expect(await applyRole(host, role)).toEqual(['archive nerdctl', 'file /etc/nerdctl/nerdctl.toml']);
  expect(await host.get('/usr/local/bin/nerdctl')).toBe(files.nerdctl);
  expect(await host.get('/usr/local/bin/containerd-rootless.sh')).toBeUndefined();
  const settings = parseToml((await host.get('/etc/nerdctl/nerdctl.toml')) ?? '');
  expect(settings).toMatchObject({ namespace: 'ci', insecure_registry: false });
  expect(await applyRole(host, role)).toEqual([]);
});

describe('buildkit', () => {
  const vars = { enabled: true, version: '0.12.5', source: sources };

  it('installs and starts buildkitd, and restarts it when its settings change', async () => {
    const host = await createRoleMachine();
    await host.stub('buildctl', ':');
    const names = ['buildkitd', 'buildctl', 'buildkit-runc', 'buildkit-qemu-aarch64'];
    const source = await serveRelease(Object.fromEntries(names.map((name) => [`bin/${name}`, shellStub(`: ${name}`)])));
    const run = async (overrides: object = {}) => applyRole(host, buildkit({ ...vars, source, ...overrides }));
    const file = 'file /etc/buildkit/buildkitd.toml';
    expect(await run()).toEqual(['archive buildkit', file, 'unit buildkit.service', 'service buildkit.service']);
    expect(await host.get('/usr/local/bin/buildkit-runc')).toBeUndefined();
    expect(await run()).toEqual([]);
    expect(await run({ namespace: 'ci' })).toEqual([file, 'service buildkit.service']);
    expect(parseToml((await host.get('/etc/buildkit/buildkitd.toml')) ?? '')).toEqual({
      worker: {
        oci: { enabled: false },
        containerd: { enabled: true, address: '/run/containerd/containerd.sock', namespace: 'ci' },
      },
    });
  });

  it.each(['0.12.10', '0.13.0', '1.0.0'])('accepts version %s', async (version) => {
    expect(resourceTitles(await planRole(buildkit({ ...vars, version })))).not.toEqual([]);
  });
});

it('the containerd and buildkit units pass systemd-analyze verify', async () => {
  const runtime = await planRole(
    containerd({ version: '1.6.33', source: sources, sandboxImage: 'pause.example/pause:3.9' }),
  );
  const builder = await planRole(buildkit({ enabled: true, version: '0.12.5', source: sources }));
  const units = {
    'containerd.service': plannedContent(runtime, 'containerd.service'),
    'buildkit.service': plannedContent(builder, 'buildkit.service'),
  };
  const binaries = ['usr/local/bin/containerd', 'usr/local/bin/buildkitd'];
  expect(await verifyUnits(units, binaries)).toBe('');
  expect(await verifyUnits(units, binaries.slice(0, 1))).toContain('buildkitd is not executable');
  const mistyped = { ...units, 'containerd.service': units['containerd.service'].replace('Type=notify', 'Type=notfy') };
  expect(await verifyUnits(mistyped, binaries)).toContain('notfy');
});
