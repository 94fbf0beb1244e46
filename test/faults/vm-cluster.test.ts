import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../e2e/leaving.ts';
import { changed, lab, labInventory, on, playbook, site } from '../e2e/site.ts';
import { calicoManifestUrl, mirror, vm } from '../lab/layout.ts';
import { reboot } from './reboot.ts';

/** A cluster of one in the virtual machine, on a kernel of its own: services by IPVS; and a reboot, after which nobody helps. */

const run = (command: string): string => on(vm.name, command);
const kubectl = (words: string): string => run(`kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
const well = { code: 0, failures: [] };
const hours = 3_600_000;

const folder = mkdtempSync(join(tmpdir(), 'konverge-vm-'));
const plugin = join(folder, 'calico.yaml');
const words = [...labInventory('vm'), '-e', 'network.plugin=manifest', '-e', `network.manifest.file=${plugin}`];

beforeAll(async () => {
  process.env['KONVERGE_LAB_VM_TIME'] = 'own';
  const text = await (await fetch(calicoManifestUrl)).text();
  writeFileSync(plugin, text.replaceAll('quay.io/calico', `${mirror.registry}/calico`));
  lab('vm', 'down');
  lab('vm', 'up');
});

afterAll(() => {
  lab('vm', 'down');
  rmSync(folder, { recursive: true });
});

it(
  'the machine becomes a cluster',
  () => {
    expect(site(...words)).toMatchObject(well);
    expect(kubectl('get nodes --no-headers').split(/ +/)).toMatchObject({ 0: vm.name, 1: 'Ready' });
  },
  3 * hours,
);

it('its services are those of IPVS', () => {
  const address = kubectl('get service kubernetes -o jsonpath={.spec.clusterIP}');
  expect(run('ip -o address show dev kube-ipvs0')).toContain(` ${address}/32 `);
  expect(run(`curl -sk https://${address}/readyz`)).toBe('ok');
});

it(
  'after a reboot it is Ready again by itself',
  async () => {
    await reboot();
    // The API tells of a Node what its kubelet said last, which may have been before the reboot: by its boot id it is known.
    const template = `jsonpath='{.status.nodeInfo.bootID} {.status.conditions[?(@.type=="Ready")].status}'`;
    const booted = run('cat /proc/sys/kernel/random/boot_id');
    await until('Ready', 3600, () => kubectl(`get node ${vm.name} -o ${template}`) === `${booted} True`);
    expect(playbook('playbooks/verify.ts', ...words)).toMatchObject(well);
  },
  2 * hours,
);

it(
  'and nothing is left to do',
  () => {
    const again = site(...words, '--check');
    expect(again).toMatchObject(well);
    expect(changed(again)).toEqual([]);
  },
  hours,
);
