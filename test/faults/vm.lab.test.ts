/* evidence
needs: VM
covers:
  [lib/resources/system, roles/chrony, roles/hostname, roles/package-repos, roles/preflight, roles/swap, roles/sysctl]
proves:
  Kernel modules, sysctls, swap and clock skew: hosts without a cluster
*/

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { changed, lab, labInventory, type SiteRun, site, ssh } from '../e2e/site.ts';
import { vm } from '../lab/layout.ts';
import { inventory } from '../lab/variants/vm.ts';
import { reboot } from './reboot.ts';

/** Tests what containers cannot: kernel modules, kernel parameters, swap, clock skew and a reboot. */

const host = (...args: readonly string[]): SiteRun =>
  site(...labInventory('vm'), '--tags', 'preflight,hostname,package-repos,swap,sysctl,chrony,runc,containerd', ...args);
const run = (command: string): string => ssh(vm.name, command);
const succeeded = { code: 0, failures: [] };
const { kernelModules, sysctl } = inventory.hosts[vm.name].vars;
const minutesOff = (): number => (Number(run('date +%s')) - Date.now() / 1000) / 60;

beforeAll(() => {
  lab('vm', 'down');
  lab('vm', 'up');
});

afterAll(() => void lab('vm', 'down'));

it('setup: the VM has file, partition and zram swap, and a skewed clock', () => {
  run(
    'fallocate -l 64M /swapfile && chmod 600 /swapfile && mkswap /swapfile && echo "/swapfile none swap sw 0 0" >>/etc/fstab',
  );
  run('echo type=swap | sfdisk -q /dev/vdb && udevadm settle && mkswap /dev/vdb1');
  run(
    'echo "UUID=$(blkid -s UUID -o value /dev/vdb1) none swap sw 0 0" >>/etc/fstab && systemctl daemon-reload && swapon -a',
  );
  expect(run('tail -n +2 /proc/swaps').split('\n')).toHaveLength(3);
  // zramswap is a second zram provider. It cannot start while zram-generator holds the device.
  expect(run('systemctl is-enabled zramswap')).toBe('enabled');
  run('date -s "+7 minutes"');
  expect(minutesOff()).toBeCloseTo(7, 0);
});

it('preflight refuses a host with a skewed clock, and chrony corrects it', async () => {
  const refused = host();
  expect(refused.failures).toMatchObject([{ error: { message: expect.stringMatching(/clock is .* ahead/) } }]);
  expect(changed(refused)).toEqual([]);
  expect(site(...labInventory('vm'), '--tags', 'chrony')).toMatchObject(succeeded);
  while (Math.abs(minutesOff()) > 0.1) await sleep(1000);
});

it('site prepares the host and sets every kernel parameter of the example', () => {
  const prepared = host();
  expect(prepared).toMatchObject(succeeded);
  expect(prepared.stdout).not.toMatch(/cannot be set here|the kernel has no parameter/);
});

it('the configuration survives a reboot', async () => {
  await reboot();
  const names = Object.keys(sysctl);
  const values = run(`sysctl -n ${names.join(' ')}`)
    .split('\n')
    .map((value) => value.replaceAll('\t', ' '));
  expect(Object.fromEntries(names.map((name, i) => [name, values[i]]))).toEqual(
    Object.fromEntries(names.map((name) => [name, String(sysctl[name])])),
  );
  expect(run(`cd /sys/module && ls -d ${kernelModules.join(' ')}`).split('\n')).toEqual(kernelModules.toSorted());
  expect(run('tail -n +2 /proc/swaps')).toBe('');
  expect(run('hostname')).toBe(vm.name);
  expect(run('date +%Z')).toBe('CST');
  expect(run('systemctl is-active chrony containerd')).toBe('active\nactive');
  const again = host('--check');
  expect(again).toMatchObject(succeeded);
  expect(changed(again)).toEqual([]);
});
