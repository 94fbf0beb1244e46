import { describe, expect, test } from 'vitest';
import { hostname, line, sh, tasks } from '../../../../lib/index.ts';
import { block } from '../../../../lib/resources/files/block.ts';
import { converge, localWriter, noPriorChanges, probeOn, runOn, shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';
import { machine } from '../machine.ts';

/** The probe resolves the name, for which these tests ask no name server. */
const withoutDns = 'hosts: files\n';

describe.each(shells)('hostname under %s', (shell) => {
  test('sets the kernel hostname and the file only if each differs', async () => {
    const box = await sandbox({ uts: true });
    await box.put('/etc/nsswitch.conf', withoutDns);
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

  test('names a cloud-init that rewrites /etc/hosts without the name', async () => {
    const host = await machine(shell, await sandbox({ uts: true }));
    // A stub, because only its presence matters. test/faults/distributions.sandbox.test.ts has the real one.
    await host.stub('cloud-init', ':');
    await host.put('/etc/nsswitch.conf', withoutDns);
    await host.put('/etc/hosts', '127.0.1.1\tweb1\n');
    await host.put('/etc/cloud/cloud.cfg', 'cloud_init_modules:\n - update_etc_hosts\n');
    await host.put('/etc/cloud/cloud.cfg.d/10.cfg', 'manage_etc_hosts: true\n');
    const rewritten = [expect.stringContaining('cloud-init rewrites /etc/hosts')];

    for (const [path, content] of Object.entries({
      '/var/lib/cloud/instance/cloud-config.txt': 'manage_etc_hosts: localhost\n',
      '/etc/cloud/cloud.cfg.d/zz.cfg': '# without update_etc_hosts\ncloud_init_modules: []\n',
      '/etc/cloud/cloud-init.disabled': '',
      '/etc/cloud/templates/hosts.debian.tmpl': '127.0.1.1 web1\n',
      '/var/lib/cloud/data/set-hostname': '{\n "hostname": "web1"\n}\n',
    })) {
      expect(await host.notes(hostname('web1'))).toEqual(rewritten);
      await host.put(path, content);
      expect(await host.notes(hostname('web1')), `with ${path}`).toEqual([]);
      await host.sh(sh`rm ${path}`);
    }
  });

  test('a block in /etc/hosts names such a cloud-init too, until the template has the block', async () => {
    const host = await machine(shell, await sandbox());
    const entries = { name: 'databases', content: '192.0.2.41 db1' };
    await host.stub('cloud-init', ':');
    await host.put('/etc/hosts', '');
    await host.put('/etc/cloud/cloud.cfg', 'cloud_init_modules:\n - update_etc_hosts\n');
    await host.put('/etc/cloud/templates/hosts.debian.tmpl', '');
    expect(await host.notes(block('/etc/hosts', entries))).toEqual([]);
    await host.put('/etc/cloud/cloud.cfg.d/10.cfg', 'manage_etc_hosts: true\n');
    expect(await host.notes(block('/etc/hosts', entries))).toEqual([expect.stringContaining('without this block')]);
    await host.ensure(block('/etc/cloud/templates/hosts.debian.tmpl', entries));
    expect(await host.notes(block('/etc/hosts', entries))).toEqual([]);
  });
});

test('hostname names a name that does not resolve, unless the run adds it', async () => {
  const { box, hosts, shell } = await sandboxHost({ uts: true });
  await box.put('/etc/nsswitch.conf', withoutDns);
  await box.put('/etc/hosts', '127.0.1.1 old\n');
  const notesOf = async (resources, check = false) =>
    (
      await hosts.run(
        tasks('test', ({ ensure }) => ensure(resources)),
        'web1',
        { check },
      )
    ).notes;
  const withLine = (name: string) => [hostname('web1'), line('/etc/hosts', { line: `127.0.1.1 ${name}` })];
  const unresolved = [expect.stringContaining("add line('/etc/hosts', { line: '127.0.1.1 web1' })")];

  expect(await notesOf(withLine('other'))).toEqual(unresolved);
  expect(await shell(sh`hostname -f || echo failed`)).toBe('failed\n');
  expect(await notesOf([hostname('web1')], true)).toEqual(unresolved);

  expect(await notesOf(withLine('web1'), true)).toEqual([]);
  expect(await notesOf(withLine('web1'))).toEqual([]);
  expect(await shell(sh`hostname -f`)).toBe('web1\n');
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
