import { afterAll, beforeAll, expect, it } from 'vitest';
import { changed, lab, labInventory, on, type SiteRun, site } from '../e2e/site.ts';
import { vm } from '../lab/layout.ts';

/** Debian's own policy, enforced, in the virtual machine: what konverge installs there runs, and has the labels of that policy. */

const host = (mode: 'enforcing' | 'permissive'): SiteRun =>
  site(...labInventory('vm'), '--tags', 'package-repos,selinux,runc,containerd,cni-plugins', '-e', `selinux=${mode}`);
const run = (command: string): string => on(vm.name, command);
const well = { code: 0, failures: [] };

beforeAll(() => {
  process.env['KONVERGE_LAB_VM_WITH'] = 'selinux';
  lab('vm', 'down');
  lab('vm', 'up');
  run('sed -i s/^SELINUX=.*/SELINUX=enforcing/ /etc/selinux/config && setenforce 1');
});

afterAll(() => void lab('vm', 'down'));

it('a host that enforces is prepared, and goes on enforcing', () => {
  expect(host('enforcing')).toMatchObject(well);
  expect(run('getenforce')).toBe('Enforcing');
  expect(run('systemctl is-active containerd')).toBe('active');
});

it('every new file and folder has the label that the policy has for it', () => {
  // containerd makes /opt/containerd by itself.
  expect(run('restorecon -Rnv -e /opt/containerd /etc /opt /usr /var')).toBe('');
});

it('becomes permissive where that is wished, and has nothing left to do', () => {
  expect(changed(host('permissive'))).toEqual([
    'vm01 selinux command setenforce 0',
    'vm01 selinux line /etc/selinux/config: SELINUX=permissive',
  ]);
  expect(run('getenforce')).toBe('Permissive');
  expect(changed(host('permissive'))).toEqual([]);
});
