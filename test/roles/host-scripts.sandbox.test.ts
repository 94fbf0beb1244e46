import { describe, expect, test } from 'vitest';
import { cloudInitOverride } from '../../roles/hostname/cloud-init.ts';
import { nameNotOnLoopback, noEndpointConflict } from '../../roles/hostname/hosts-file.ts';
import { sysctlEnvironmentProbe } from '../../roles/sysctl/overrides.ts';
import { converge, runOn, shells } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';

describe.each(shells)('in %s', (shell) => {
  test.each([
    ['127.0.0.1 localhost\n127.0.1.1 mn01.example.org mn01\n10.0.0.1 mn01\n', '127.0.0.1 localhost\n10.0.0.1 mn01\n'],
    ['127.0.0.1\tlocalhost mn01 mn011 xmn01 mn01.lan # mn01\n', '127.0.0.1\tlocalhost mn011 xmn01 # mn01\n'],
    ['127.0.1.1 mn01# own\n::1 mn01\n', '# own\n'],
    ['127.0.1.1 MN01 Mn01.Lan\n::1 localhost ip6-localhost MN01\r\n', '::1 localhost ip6-localhost\r\n'],
    ['  127.0.0.1 mn01 localhost\nfd00::1 mn01', ' 127.0.0.1 localhost\nfd00::1 mn01'],
    ['127.0.0.1 localhost\n127.0.1.1 mn01', '127.0.0.1 localhost\n'],
  ])("removes the host's name from loopback lines: %j", async (before, after) => {
    const box = await sandbox({ mounted: { '/etc/hosts': before } });
    expect(await converge(shell, nameNotOnLoopback('mn01'), box.environment)).toHaveLength(1);
    expect((await box.get('/etc/hosts'))?.replaceAll(/ +/g, ' ')).toBe(after);
    expect(await converge(shell, nameNotOnLoopback('mn01'), box.environment)).toEqual([]);
  });

  test.each(['127.0.0.1 localhost\n', '127.0.1.1 mn01x # mn01\n10.0.0.1 mn01\n', '127.0.1.1 mnx01\n'])(
    'leaves other lines unchanged: %j',
    async (content) => {
      const box = await sandbox({ mounted: { '/etc/hosts': content } });
      expect(await converge(shell, nameNotOnLoopback('mn01'), box.environment)).toEqual([]);
      const dotted = await sandbox({ mounted: { '/etc/hosts': content } });
      expect(await converge(shell, nameNotOnLoopback('mn.01'), dotted.environment)).toEqual([]);
    },
  );

  const noConflict = noEndpointConflict({ name: 'api.example', address: '10.0.0.240' });

  test.each([
    ['10.9.9.9 api.example # old\n', '10.9.9.9'],
    ['10.0.0.240 api.example\n10.0.0.1\tmn01 API.example\n', '10.0.0.1'],
  ])('rejects a line that maps the endpoint to another address: %j', async (content, address) => {
    const box = await sandbox({ mounted: { '/etc/hosts': content } });
    const result = converge(shell, noConflict, box.environment);
    await expect(result).rejects.toThrow(`maps the API endpoint api.example to ${address}`);
  });

  test.each([
    '# 10.9.9.9 api.example\n# BEGIN cluster (konverge)\n10.0.0.9 api.example\n# END cluster (konverge)\n',
    '10.0.0.240 api.example\n10.9.9.9 api.example.org xapi.example\n',
  ])('accepts unrelated lines and those in the managed block: %j', async (content) => {
    const box = await sandbox({ mounted: { '/etc/hosts': content } });
    expect(await converge(shell, noConflict, box.environment)).toEqual([]);
  });

  test('configures cloud-init only if it is installed', async () => {
    const box = await sandbox();
    expect(await converge(shell, cloudInitOverride, box.environment)).toEqual([]);
    await box.put('/etc/cloud/cloud.cfg.d/05.cfg', '');
    expect(await converge(shell, cloudInitOverride, box.environment)).toHaveLength(1);
    expect(await box.get('/etc/cloud/cloud.cfg.d/99-konverge.cfg')).toBe(
      'preserve_hostname: true\nmanage_etc_hosts: false\n',
    );
  });

  test('reads the sysctl.d(5) files in their order', async () => {
    const box = await sandbox();
    await box.put('/etc/sysctl.d/98-x.conf', 'a.b = 1\n');
    await box.put('/etc/sysctl.d/99-konverge.conf', 'a.b = 2\n');
    await box.put('/etc/sysctl.d/99-z.conf', '# c\n a.b = 3 4 \n-c/d=5\nodd\n');
    const probe = sysctlEnvironmentProbe();
    const state = probe.parse((await runOn(shell, probe.script, box.environment)).stdout);
    expect(state.hasNetworkManager).toBe(false);
    expect(
      state.persisted.filter(({ file }) => file.startsWith('/etc/sysctl.d/99-') && !file.includes('sysctl.conf')),
    ).toEqual([
      { file: '/etc/sysctl.d/99-konverge.conf', key: 'a.b', value: '2' },
      { file: '/etc/sysctl.d/99-z.conf', key: 'a.b', value: '3 4' },
      { file: '/etc/sysctl.d/99-z.conf', key: 'c.d', value: '5' },
    ]);
    await box.put('/etc/NetworkManager/conf.d/x.conf', '');
    const again = probe.parse((await runOn(shell, probe.script, box.environment)).stdout);
    expect(again.hasNetworkManager).toBe(true);
  });
});
