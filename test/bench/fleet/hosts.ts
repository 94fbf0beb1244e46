import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { HostEntry } from 'konverge';
import { inventory as lab } from '../../lab/hosts.ts';
import { hostNames, knownHostsPath, hosts as machines } from '../../lab/layout.ts';

/**
 * An inventory of `FLEET_HOSTS` hosts on the lab's five machines; the additional hosts are workers. `FLEET_SHIFT` is added
 * to the SSH ports to reach the delay proxies. The last `FLEET_DEAD` hosts use the port `FLEET_SILENT`, which never
 * responds.
 */
const count = Number(process.env['FLEET_HOSTS'] ?? hostNames.length);
const shift = Number(process.env['FLEET_SHIFT'] ?? 0);
const firstDead = count - Number(process.env['FLEET_DEAD'] ?? 0);
const silent = Number(process.env['FLEET_SILENT'] ?? 0);

/** Returns a known_hosts file for the ports of the delay proxies. */
function knownHosts(): string {
  if (shift === 0) return knownHostsPath;
  const path = `${knownHostsPath}-${shift}`;
  const template = readFileSync(knownHostsPath, 'utf8');
  writeFileSync(
    path,
    template.replaceAll(/\]:(\d+)/g, (_, port) => `]:${Number(port) + shift}`),
  );
  return path;
}

const keys = knownHosts();

const extraHosts = Array.from({ length: Math.max(0, count - hostNames.length) }, (_, i) => ({
  name: `more${i + 1}`,
  address: `10.77.${Math.floor(i / 250) + 1}.${(i % 250) + 1}`,
}));

function entry(name: string, i: number): HostEntry {
  const { address, port } = machines[hostNames[i % hostNames.length] ?? 'mn01'];
  const extra = extraHosts.find((host) => host.name === name);
  const { ssh, ...template } = lab.hosts['mn01'] ?? { address };
  return {
    ...template,
    address: extra?.address ?? address,
    ssh: { ...ssh, port: i < firstDead ? port + shift : silent, knownHosts: keys },
  };
}

const names = [...hostNames, ...extraHosts.map(({ name }) => name)];

export const inventory: typeof lab = {
  ...lab,
  vars: { ...lab.vars, folder: resolve(import.meta.dirname, '../../lab/group_vars') },
  hosts: Object.fromEntries(names.map((name, i) => [name, entry(name, i)])),
  groups: { ...lab.groups, workers: names.filter((name) => !lab.groups.controlPlane.includes(name)) },
};
