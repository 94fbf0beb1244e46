import { describe, expect, test } from 'vitest';
import { hostname } from '../../../../lib/resources/system/hostname.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { converge, localWriter, noPriorChanges, probeOn, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';

describe.each(shells)('hostname under %s', (shell) => {
  test('sets the kernel hostname and the file only if each differs', async () => {
    const box = await sandbox({ uts: true });
    await box.put('/etc/hostname', '# by the installer\n\nold\n');
    const resource = hostname('k8s-mn01');
    const state = await probeOn(shell, resource, box.environment);
    expect(state.saved).toBe('old');
    const writer = localWriter(shell, box.environment);
    await resource.apply(writer, { ...state, live: 'k8s-mn01' }, noPriorChanges);
    expect(await box.get('/etc/hostname')).toBe('k8s-mn01\n');
    expect(writer.scripts).toHaveLength(1);
    expect(await converge(shell, resource, box.environment)).toEqual([
      { path: 'kernel hostname', from: state.live, to: 'k8s-mn01' },
    ]);
    const { stdout } = await runOn(shell, sh`uname -n`, box.environment);
    expect(stdout.toString()).toBe('k8s-mn01\n');
  });

  test('writes a bind-mounted /etc/hostname in place', async () => {
    const box = await sandbox({ mounted: { '/etc/hostname': 'old\n' } });
    const resource = hostname((await probeOn(shell, hostname('x'), box.environment)).live);
    expect(await converge(shell, resource, box.environment)).toMatchObject([{ path: '/etc/hostname', from: 'old' }]);
    expect(await box.get('/etc/hostname')).toBe(`${resource.id}\n`);
  });
});

test('hostname reports the file and the kernel separately', () => {
  const resource = hostname('a');
  expect(resource.diff({ live: 'a', saved: 'a' }, noPriorChanges)).toEqual([]);
  expect(resource.diff({ live: 'b', saved: '' }, noPriorChanges)).toEqual([
    { path: '/etc/hostname', from: undefined, to: 'a' },
    { path: 'kernel hostname', from: 'b', to: 'a' },
  ]);
  expect(resource.probe.parse(Buffer.from(''))).toEqual({ live: '', saved: '' });
  expect(resource.evidence?.paths).toEqual(['/etc/hostname']);
});

test.each(['K8s', 'a_b', '-a', 'a-', '', 'a..b', 'x'.repeat(65), 'x'.repeat(64)])('hostname refuses %s', (name) => {
  expect(() => hostname(name)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
test.each(['a', 'mn01', 'mn-01.example.org', 'x'.repeat(63)])('hostname accepts %s', (name) => {
  expect(hostname(name).id).toBe(name);
});
