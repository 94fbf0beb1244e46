import { resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { listHostPorts } from '../../cluster/role-vars/ports.ts';
import { loadInventory } from '../../lib/inventory/load.ts';
import { includesTcpPort } from '../../lib/kubernetes/internal.ts';
import { changed, inventoryFile, lab, on, type SiteRun, site, told } from '../e2e/site.ts';
import { inventory } from '../lab/hosts.ts';
import { hostNames, hosts } from '../lab/layout.ts';
import { movedBetween, snapshots } from '../lab/snapshot.ts';
import { untruths } from './rounds.ts';
import { letInFrom, letInStranger, listened } from './scan.ts';

/** Five hosts with dnf, whose firewalld runs from the beginning: made, tried port by port, damaged and mended. */

const walled = (...words: readonly string[]): SiteRun => site('-e', 'firewall=rules', ...words);
const kubectl = (words: string): string => on('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
/** What is only there once a cluster is: `--check` on bare hosts names it in a note instead. */
const listed = (run: SiteRun): readonly string[] => changed(run).filter((line) => !/ (output|join data) /.test(line));

beforeAll(() => {
  vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'el9');
  lab('reset', ...hostNames);
});
afterAll(() => void vi.unstubAllEnvs());

describe('five hosts with dnf and firewalld', () => {
  it('become a cluster, by the changes that --check had listed', () => {
    const predicted = walled('--check');
    expect(predicted.failures).toEqual([]);
    const run = walled();
    expect(run.failures).toEqual([]);
    expect(listed(run)).toEqual(listed(predicted));
    expect(kubectl('get nodes --no-headers').match(/ Ready /g)).toHaveLength(5);
  });

  it('have nothing left to do, and nothing moves', async () => {
    const before = await snapshots();
    expect(changed(walled())).toEqual([]);
    expect(movedBetween(before, await snapshots())).toEqual([]);
  });
});

describe('their firewalls', () => {
  const published = 30_080;
  /** Somebody listens there on every host, and nobody has opened it. */
  const unasked = 9100;
  let ports: readonly number[];

  beforeAll(() => {
    kubectl(`-n kube-system create service nodeport published --tcp=8080 --node-port=${published}`);
    kubectl('-n kube-system set selector service published k8s-app=kube-dns');
    for (const name of hostNames) on(name, `systemd-run --quiet --unit=unasked python3 -m http.server ${unasked}`);
    ports = [...new Set([...listened(), published])].toSorted((one, other) => one - other);
    process.stdout.write(`tried: ${ports.join(' ')}\n`);
  });

  it('let in from anywhere only what is meant for everyone', () => {
    const seen = letInStranger(ports);
    process.stdout.write(`a stranger: ${JSON.stringify(seen)}\n`);
    const [controlPlane, worker] = ['22 6443 8443 10256 30080', '22 10256 30080'];
    expect(ports).toContain(unasked);
    expect(seen).toEqual({ mn01: controlPlane, mn02: controlPlane, mn03: controlPlane, wn01: worker, wn02: worker });
  });

  it('let in from a host of the cluster what it is asked for, and no more', async () => {
    const seen = letInFrom('wn02', ports);
    process.stdout.write(`wn02: ${JSON.stringify(seen)}\n`);
    const loaded = await loadInventory(inventory, { file: resolve(inventoryFile) });
    const others = loaded.hosts.filter(({ name }) => name !== 'wn02');
    const expected = others.map((host) => {
      const open = listHostPorts(host).filter(({ askedBy }) => askedBy !== 'itself');
      return [
        host.name,
        ports.filter((port) => port === 22 || open.some((each) => includesTcpPort(each, port))).join(' '),
      ];
    });
    expect(seen).toEqual(Object.fromEntries(expected));
  });

  it('let pods answer through every host, wherever they run', () => {
    for (const name of hostNames) {
      expect(on('wn01', `curl -s -m 5 http://${hosts[name].address}:${published}/`)).toBe('OK');
    }
  });
});

const damages = {
  mn02: [
    ['keepalived pkg keepalived', 'rpm -e --nodeps keepalived'],
    ['haproxy service haproxy.service', 'systemctl disable --now --quiet haproxy'],
    ['kube-packages pkg kubeadm', "sed -i '/^excludepkgs/d' /etc/dnf/dnf.conf"],
    ['firewalld command', 'firewall-cmd --quiet --remove-service=konverge'],
  ],
  wn02: [
    ['firewalld command', 'firewall-cmd --quiet --permanent --remove-service=konverge'],
    ['firewalld file /etc/firewalld/policies/konverge-pods.xml', 'rm /etc/firewalld/policies/konverge-pods.xml'],
    ['firewalld file /etc/firewalld/services/konverge-hosts.xml', 'rm /etc/firewalld/services/konverge-hosts.xml'],
    ['firewalld service firewalld.service', 'systemctl disable --now --quiet firewalld'],
    [
      'way-out blockAbsent /etc/dnf/dnf.conf',
      "printf '# BEGIN proxy (konverge)\\nproxy=http://127.0.0.1:1\\n# END proxy (konverge)\\n' >>/etc/dnf/dnf.conf",
    ],
    ['package-repos pkg', 'rpm -e --nodeps socat'],
    ['kube-packages packageRepo kubernetes', 'rm /etc/yum.repos.d/kubernetes.repo'],
    ['kube-packages pkg kubeadm', 'rpm -e --nodeps kubectl'],
    ['chrony file /etc/chrony.conf', 'echo "# by hand" >>/etc/chrony.conf'],
    ['chrony service chronyd.service', 'systemctl disable --now --quiet chronyd'],
  ],
} as const;

it('what is damaged on them is told, and mended', () => {
  const done = (['mn02', 'wn02'] as const).flatMap((name) => damages[name].map(([found, by]) => ({ name, found, by })));
  for (const { name, by } of done) on(name, by);
  const check = walled('--check');
  const run = walled();
  expect.soft(check.failures).toEqual([]);
  expect.soft(run.failures).toEqual([]);
  expect.soft(untruths(told(check), changed(run))).toEqual([]);
  const unseen = done.filter(({ name, found }) => !changed(check).some((line) => line.startsWith(`${name} ${found}`)));
  expect.soft(unseen).toEqual([]);
  expect(changed(walled())).toEqual([]);
});

it('a worker of Debian 12 takes the place of one of them, and the firewalls are ended when nobody wants them', () => {
  vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'debian12');
  kubectl('delete node wn01');
  lab('reset', 'wn01');
  expect(site().failures).toEqual([]);
  const nodes = kubectl('get nodes --no-headers -o wide').split('\n');
  expect(nodes.filter((node) => / Ready .* Rocky Linux 9/.test(node))).toHaveLength(4);
  expect(nodes.filter((node) => /^wn01 +Ready .* Debian GNU/.test(node))).toHaveLength(1);
  for (const name of hostNames) expect(on(name, 'systemctl is-active firewalld || :')).toBe('inactive');
  expect(changed(site())).toEqual([]);
});

it('the lab is as it was', () => {
  vi.unstubAllEnvs();
  lab('reset', ...hostNames);
  expect(site()).toMatchObject({ code: 0, failures: [] });
});
