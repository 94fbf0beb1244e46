import { expect, test } from 'vitest';
import { protectionsProbe } from '../../../cluster/features/host/protections.ts';
import { outsideHostsDefault } from '../../../cluster/features/topology/outside-hosts.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { host } from '../../../entries/testing.ts';
import type { Probe } from '../../../lib/index.ts';
import { runOn } from '../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

async function read<State>(box: Sandbox, probe: Probe<State> | undefined): Promise<State | undefined> {
  if (probe === undefined) return undefined;
  const { code, stdout } = await runOn('dash', probe.script, box.environment);
  expect(code).toBe(0);
  return probe.parse(stdout);
}

test('a firewall and SELinux count if they are on now, or after the next boot', async () => {
  const box = await sandbox({ folders: ['/sys/fs'] });
  await box.stub('iptables', 'exit 1');
  await box.stub('systemctl', 'exit 1');
  const off = { firewalld: 'off', isUfwActive: false, selinux: 'absent', hasOwnRules: false };
  expect(await read(box, protectionsProbe)).toEqual(off);

  await box.put('/sys/fs/selinux/enforce', '0');
  await box.put('/etc/selinux/config', '# SELINUX=enforcing\nSELINUX=permissive\n');
  expect(await read(box, protectionsProbe)).toEqual({ ...off, selinux: 'permissive' });

  await box.put('/etc/selinux/config', 'SELINUX=enforcing\n');
  await box.stub('systemctl', '[ "$1" = is-enabled ]');
  await box.stub('iptables', ':');
  await box.put('/etc/firewalld/services/konverge.xml', '');
  const on = { firewalld: 'on', isUfwActive: true, selinux: 'enforcing', hasOwnRules: true };
  expect(await read(box, protectionsProbe)).toEqual(on);
});

test('a host in no group counts as configured once it has the block in /etc/hosts', async () => {
  const box = await sandbox();
  const vars = clusterVars.parse({ versions: { kubernetes: '1.36.4' } });
  const probe = outsideHostsDefault.probe({ ...host('db1', '192.0.2.9'), vars });
  await box.put('/etc/hosts', '# BEGIN databases (konverge)\n192.0.2.9 db1\n# END databases (konverge)\n');
  expect(await read(box, probe)).toBe(false);
  await box.put('/etc/hosts', '# BEGIN cluster (konverge)\n192.0.2.9 db1\n# END cluster (konverge)\n');
  expect(await read(box, probe)).toBe(true);
});
