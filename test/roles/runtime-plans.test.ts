import { describe, expect, it } from 'vitest';
import { plannedContent, planRole, resourceTitles } from '../../entries/testing.ts';
import { noConflictingPackages } from '../../lib/index.ts';
import { buildkit } from '../../roles/buildkit/index.ts';
import { cniPlugins } from '../../roles/cni-plugins/index.ts';
import { crictl } from '../../roles/crictl/index.ts';
import { nerdctl } from '../../roles/nerdctl/index.ts';
import { runc } from '../../roles/runc/index.ts';
import { sources } from '../support/release-archive.ts';

const source = sources;
const buildkitOn = { enabled: true, version: '0.12.5', source };

describe.each(['rhel', 'debian'] as const)('on %s', (family) => {
  it.each([
    ['runc', runc({ source }), ['conflicts runc containerd.io', 'takeover runc', 'download /usr/local/sbin/runc']],
    ['cni-plugins', cniPlugins({ version: '1.4.0', source }), ['takeover cni-plugins', 'archive cni-plugins']],
    ['crictl', crictl({ source }), ['takeover crictl', 'archive crictl', 'file /etc/crictl.yaml']],
    ['nerdctl', nerdctl({ source }), ['takeover nerdctl', 'archive nerdctl', 'file /etc/nerdctl/nerdctl.toml']],
    ['disabled nerdctl', nerdctl({ enabled: false }), []],
    ['disabled buildkit', buildkit({ version: '0.12.5', enabled: false }), []],
    [
      'buildkit',
      buildkit(buildkitOn),
      [
        'takeover buildkit',
        'archive buildkit',
        'file /etc/buildkit/buildkitd.toml',
        'unit buildkit.service',
        'absent /etc/buildkit/konverge-proxy.env',
        'service buildkit.service',
        'gate buildkitd has a worker',
      ],
    ],
  ])('plans the resources of %s', async (_, step, names) => {
    expect(resourceTitles(await planRole(step, { family }))).toEqual(names);
  });
});

it('renders the crictl, nerdctl and buildkit files', async () => {
  expect(plannedContent(await planRole(crictl({ source })), '/etc/crictl.yaml')).toMatchSnapshot('crictl.yaml');
  expect(plannedContent(await planRole(nerdctl({ source })), '/etc/nerdctl/nerdctl.toml')).toMatchSnapshot(
    'nerdctl.toml',
  );
  const plan = await planRole(buildkit(buildkitOn));
  expect(plannedContent(plan, '/etc/buildkit/buildkitd.toml')).toMatchSnapshot('buildkitd.toml');
  expect(plannedContent(plan, 'buildkit.service')).toMatchSnapshot('buildkit.service');
});

describe('cni-plugins', () => {
  it.each([
    ['1.1.1', 16],
    ['1.2.0', 17],
    ['1.4.0', 18],
  ])('release %s has %i plugins', async (version, count) => {
    const {
      resources: [, plugins],
    } = await planRole(cniPlugins({ version, source }));
    expect(plugins?.evidence?.paths).toHaveLength(count);
    expect(plugins?.evidence?.paths[0]).toBe('/opt/cni/bin/bandwidth');
  });

  it('installs only the listed plugins', async () => {
    const {
      resources: [, plugins],
    } = await planRole(cniPlugins({ version: '1.4.0', source, plugins: ['loopback'] }));
    expect(plugins?.evidence?.paths).toEqual(['/opt/cni/bin/loopback']);
  });
});

it.each([
  ['an old buildkit', buildkit({ ...buildkitOn, version: '0.11.6' }), 'CVE-2024-23651'],
  ['the last vulnerable buildkit', buildkit({ ...buildkitOn, version: '0.12.4' }), 'buildkit 0.12.4 is vulnerable'],
  ['an unknown buildkit', buildkit({ enabled: true, version: '9.9.9' }), 'no sha256 is known for buildkit-9.9.9'],
  ['an unknown nerdctl', nerdctl({ version: '9.9.9' }), 'no sha256 is known for nerdctl-9.9.9'],
])('refuses %s', async (_, step, message) => {
  await expect(planRole(step)).rejects.toThrow(message);
});

describe('conflicting packages', () => {
  const resource = noConflictingPackages(['runc'], 'it installs a second runc');
  const installedPackage = (name: string) => ({
    version: '1.1.5',
    status: 'installed',
    held: false,
    newer: false,
    provides: [name],
  });

  it('are rejected with a fix', () => {
    expect(resource.refuse?.({ manager: 'apt', packages: [installedPackage('runc')] })).toMatchObject({
      code: 'Refused',
      message: expect.stringMatching(/runc 1\.1\.5.*it installs a second runc/),
      details: { fix: expect.stringContaining('remove the package') },
    });
  });

  it('are not reported if none is installed', () => {
    expect(resource.refuse?.({ manager: 'dnf', packages: [installedPackage('crun')] })).toBeUndefined();
  });
});
