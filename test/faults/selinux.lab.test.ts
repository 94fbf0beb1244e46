/* evidence
needs: VM
covers: [lib/resources/files, roles/cni-plugins, roles/containerd, roles/runc, roles/selinux]
proves:
  Host preparation with Debian's SELinux policy enforced: hosts without a cluster
*/

import { afterAll, beforeAll, expect, it } from 'vitest';
import { changed, lab, labInventory, type SiteRun, site, ssh } from '../e2e/site.ts';
import { vm } from '../lab/layout.ts';

/** With Debian's SELinux policy enforced in the VM, the installed software must run and have the correct labels. */

const host = (mode: 'enforcing' | 'permissive'): SiteRun =>
  site(...labInventory('vm'), '--tags', 'package-repos,selinux,runc,containerd,cni-plugins', '-e', `selinux=${mode}`);
const run = (command: string): string => ssh(vm.name, command);
const succeeded = { code: 0, failures: [] };

beforeAll(() => {
  process.env['KONVERGE_LAB_VM_WITH'] = 'selinux';
  lab('vm', 'down');
  lab('vm', 'up');
  run('sed -i s/^SELINUX=.*/SELINUX=enforcing/ /etc/selinux/config && setenforce 1');
});

afterAll(() => void lab('vm', 'down'));

it('site prepares an enforcing host and keeps it enforcing', () => {
  expect(host('enforcing')).toMatchObject(succeeded);
  expect(run('getenforce')).toBe('Enforcing');
  expect(run('systemctl is-active containerd')).toBe('active');
});

it('every new file and directory has the label that the policy specifies', () => {
  // containerd creates /opt/containerd itself.
  expect(run('restorecon -Rnv -e /opt/containerd /etc /opt /usr /var')).toBe('');
});

it('selinux=permissive switches the mode, and a second run changes nothing', () => {
  expect(changed(host('permissive'))).toEqual([
    'vm01 selinux command setenforce 0',
    'vm01 selinux line /etc/selinux/config: SELINUX=permissive',
  ]);
  expect(run('getenforce')).toBe('Permissive');
  expect(changed(host('permissive'))).toEqual([]);
});
