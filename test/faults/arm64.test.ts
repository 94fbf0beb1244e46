import { afterAll, beforeAll, expect, it } from 'vitest';
import { changed, lab, labInventory, on, type SiteRun, site } from '../e2e/site.ts';
import { arm, vm } from '../lab/layout.ts';
import { versionsOf } from '../lab/releases.ts';

/** Two virtual machines of different processors in one inventory: each is given the programs of its own. No Kubernetes: the lab has none for arm64. */

const prepared =
  'preflight,hostname,package-repos,swap,sysctl,chrony,runc,containerd,crictl,nerdctl,buildkit,cni-plugins';
const both = (...words: readonly string[]): SiteRun => site(...labInventory('arm64'), '--tags', prepared, ...words);
const well = { code: 0, failures: [] };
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
  'are prepared by the changes that --check had listed',
  () => {
    const predicted = both('--check');
    expect(predicted).toMatchObject(well);
    const run = both();
    expect(run).toMatchObject(well);
    expect(changed(run)).toEqual(changed(predicted));
  },
  hour,
);

it.each([
  [arm.name, 'aarch64', 'b7'],
  [vm.name, 'x86_64', '3e'],
] as const)('%s runs programs of %s', (host, machine, elf) => {
  expect(on(host, 'uname -m')).toBe(machine);
  expect(on(host, 'systemctl is-active containerd buildkit chrony')).toBe('active\nactive\nactive');
  expect(on(host, 'ctr version && runc --version && nerdctl --version')).toContain(versionsOf('containerd').at(-1));
  // The byte of an ELF file that names the processor.
  const kinds = 'cd /opt/cni/bin && for plugin in *; do od -An -tx1 -j18 -N1 "$plugin"; done | sort -u';
  expect(on(host, kinds)).toBe(elf);
});

it('have nothing left to do', () => {
  const again = both();
  expect(again).toMatchObject(well);
  expect(changed(again)).toEqual([]);
});

it('a program that is not known for its processor is missed before anything is changed', () => {
  const words = ['versions.nerdctl=9.9.9', `checksums."nerdctl-9.9.9".amd64=${'a'.repeat(64)}`];
  const run = both('--limit', arm.name, ...words.flatMap((word) => ['-e', word]));
  expect(run.failures).toMatchObject([
    { error: { code: 'Refused', message: 'no file for arm64 is known of nerdctl-9.9.9' } },
  ]);
  expect(changed(run)).toEqual([]);
});
