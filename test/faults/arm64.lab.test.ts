/* evidence
needs: VM
covers:
  [kube/releases, roles/buildkit, roles/chrony, roles/cni-plugins, roles/containerd, roles/crictl, roles/hostname,
   roles/nerdctl, roles/package-repos, roles/preflight, roles/runc, roles/swap, roles/sysctl]
proves:
  Host preparation on arm64: hosts without a cluster
*/

import { afterAll, beforeAll, expect, it } from 'vitest';
import { changed, lab, labInventory, type SiteRun, site, ssh } from '../e2e/site.ts';
import { arm, vm } from '../lab/layout.ts';
import { mirroredVersions } from '../lab/releases.ts';

/** An amd64 VM and an arm64 VM in one inventory. Kubernetes is not installed, because the lab has no arm64 build of it. */

const tags = 'preflight,hostname,package-repos,swap,sysctl,chrony,runc,containerd,crictl,nerdctl,buildkit,cni-plugins';
const siteOnBoth = (...args: readonly string[]): SiteRun => site(...labInventory('arm64'), '--tags', tags, ...args);
const succeeded = { code: 0, failures: [] };
const names = [vm.name, arm.name];
const hour = 3_600_000;

beforeAll(() => {
  for (const name of names) lab('vm', 'down', name);
  for (const name of names) lab('vm', 'up', name);
});

afterAll(() => {
  for (const name of names) lab('vm', 'down', name);
});

it(
  'site prepares both hosts with the changes that --check listed',
  () => {
    const predicted = siteOnBoth('--check');
    expect(predicted).toMatchObject(succeeded);
    const run = siteOnBoth();
    expect(run).toMatchObject(succeeded);
    expect(changed(run)).toEqual(changed(predicted));
  },
  hour,
);

it.each([
  [arm.name, 'aarch64', 'b7'],
  [vm.name, 'x86_64', '3e'],
] as const)('%s runs %s binaries', (host, machine, elf) => {
  expect(ssh(host, 'uname -m')).toBe(machine);
  expect(ssh(host, 'systemctl is-active containerd buildkit chrony')).toBe('active\nactive\nactive');
  expect(ssh(host, 'ctr version && runc --version && nerdctl --version')).toContain(
    mirroredVersions('containerd').at(-1),
  );
  // Byte 18 of an ELF header (e_machine) identifies the architecture.
  const listElfMachines = 'cd /opt/cni/bin && for plugin in *; do od -An -tx1 -j18 -N1 "$plugin"; done | sort -u';
  expect(ssh(host, listElfMachines)).toBe(elf);
});

it('a second run changes nothing', () => {
  const again = siteOnBoth();
  expect(again).toMatchObject(succeeded);
  expect(changed(again)).toEqual([]);
});

it('an artifact without a checksum for the architecture is refused before any change', () => {
  const args = ['versions.nerdctl=9.9.9', `checksums."nerdctl-9.9.9".amd64=${'a'.repeat(64)}`];
  const run = siteOnBoth('--limit', arm.name, ...args.flatMap((word) => ['-e', word]));
  expect(run.failures).toMatchObject([
    { error: { code: 'Refused', message: 'no arm64 checksum is known for nerdctl-9.9.9' } },
  ]);
  expect(changed(run)).toEqual([]);
});
