/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/firewall, kube/kubeadm, kube/ports.ts, lib/resources/packages, playbooks/site.ts, roles/chrony,
   roles/cni-plugins, roles/containerd, roles/crictl, roles/firewalld, roles/hostname, roles/kube-images,
   roles/kube-packages, roles/kubeadm-init, roles/kubeadm-join, roles/package-repos, roles/preflight,
   roles/proxy-and-ca, roles/runc, roles/swap, roles/sysctl]
proves:
  Hosts with dnf and firewalld: cluster with stubs
*/

import { resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { listHostPorts } from '../../cluster/features/firewall/ports.ts';
import { includesTcpPort } from '../../kube/ports.ts';
import { loadInventory } from '../../lib/inventory/load.ts';
import { changed, inventoryFile, lab, predictedChanges, type SiteRun, site, ssh } from '../e2e/site.ts';
import { inventory } from '../lab/hosts.ts';
import { hostNames, hosts } from '../lab/layout.ts';
import { compareAllHosts, snapshotAllHosts } from '../lab/snapshot.ts';
import { mispredictions } from './rounds.ts';
import { listeningPorts, scanFromHost, scanFromOutside } from './scan.ts';

/** Five el9 hosts with firewalld enabled: installation, port scans and drift repair. */

const siteWithFirewall = (...args: readonly string[]): SiteRun => site('-e', 'firewall=rules', ...args);
const kubectl = (args: string): string => ssh('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);
/** Omits resources that need a running cluster. On fresh hosts, `--check` mentions them only in a note. */
const listed = (run: SiteRun): readonly string[] =>
  changed(run).filter((line) => !/ (output|revoke the join credentials) /.test(line));

beforeAll(() => {
  vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'el9');
  lab('reset', ...hostNames);
});
afterAll(() => void vi.unstubAllEnvs());

describe('five hosts with dnf and firewalld', () => {
  it('site builds the cluster with the changes that --check listed', () => {
    const predicted = siteWithFirewall('--check');
    expect(predicted.failures).toEqual([]);
    const run = siteWithFirewall();
    expect(run.failures).toEqual([]);
    expect(listed(run)).toEqual(listed(predicted));
    expect(kubectl('get nodes --no-headers').match(/ Ready /g)).toHaveLength(5);
  });

  it('a second run leaves the hosts unchanged', async () => {
    const before = await snapshotAllHosts();
    expect(changed(siteWithFirewall())).toEqual([]);
    expect(compareAllHosts(before, await snapshotAllHosts())).toEqual([]);
  });
});

describe('firewall rules', () => {
  const published = 30_080;
  /** Every host listens on this port, but the firewall does not open it. */
  const closedPort = 9100;
  let ports: readonly number[];

  beforeAll(() => {
    kubectl(`-n kube-system create service nodeport published --tcp=8080 --node-port=${published}`);
    kubectl('-n kube-system set selector service published k8s-app=kube-dns');
    for (const name of hostNames)
      ssh(name, `systemd-run --quiet --unit=closed-port python3 -m http.server ${closedPort}`);
    ports = [...new Set([...listeningPorts(), published])].toSorted((a, b) => a - b);
    process.stdout.write(`tried: ${ports.join(' ')}\n`);
  });

  it('allow only the public ports from outside', () => {
    const reachable = scanFromOutside(ports);
    process.stdout.write(`outside: ${JSON.stringify(reachable)}\n`);
    const [controlPlane, worker] = ['22 6443 8443 10256 30080', '22 10256 30080'];
    expect(ports).toContain(closedPort);
    expect(reachable).toEqual({
      mn01: controlPlane,
      mn02: controlPlane,
      mn03: controlPlane,
      wn01: worker,
      wn02: worker,
    });
  });

  it('allow exactly the required ports from a cluster host', async () => {
    const reachable = scanFromHost('wn02', ports);
    process.stdout.write(`wn02: ${JSON.stringify(reachable)}\n`);
    const loaded = await loadInventory(inventory, { file: resolve(inventoryFile) });
    const others = loaded.hosts.filter(({ name }) => name !== 'wn02');
    const expected = others.map((host) => {
      const open = listHostPorts(host).filter(({ askedBy }) => askedBy !== 'itself');
      return [
        host.name,
        ports.filter((port) => port === 22 || open.some((entry) => includesTcpPort(entry, port))).join(' '),
      ];
    });
    expect(reachable).toEqual(Object.fromEntries(expected));
  });

  it('allow a NodePort Service on every node', () => {
    for (const name of hostNames) {
      expect(ssh('wn01', `curl -s -m 5 http://${hosts[name].address}:${published}/health`)).toBe('OK');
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
      'proxy-and-ca blockAbsent /etc/dnf/dnf.conf',
      "printf '# BEGIN proxy (konverge)\\nproxy=http://127.0.0.1:1\\n# END proxy (konverge)\\n' >>/etc/dnf/dnf.conf",
    ],
    ['package-repos pkg', 'rpm -e --nodeps socat'],
    ['kube-packages packageRepo kubernetes', 'rm /etc/yum.repos.d/kubernetes.repo'],
    ['kube-packages pkg kubeadm', 'rpm -e --nodeps kubectl'],
    ['chrony file /etc/chrony.conf', 'echo "# by hand" >>/etc/chrony.conf'],
    ['chrony service chronyd.service', 'systemctl disable --now --quiet chronyd'],
  ],
} as const;

it('--check predicts the repairs of damaged hosts, and site converges', () => {
  const applied = (['mn02', 'wn02'] as const).flatMap((name) =>
    damages[name].map(([resource, command]) => ({ name, resource, command })),
  );
  for (const { name, command } of applied) ssh(name, command);
  const check = siteWithFirewall('--check');
  const run = siteWithFirewall();
  expect.soft(check.failures).toEqual([]);
  expect.soft(run.failures).toEqual([]);
  expect.soft(mispredictions(predictedChanges(check), changed(run))).toEqual([]);
  const unseen = applied.filter(
    ({ name, resource }) => !changed(check).some((line) => line.startsWith(`${name} ${resource}`)),
  );
  expect.soft(unseen).toEqual([]);
  expect(changed(siteWithFirewall())).toEqual([]);
});

it('a Debian 12 worker replaces an el9 one, and firewall=off stops firewalld', () => {
  vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'debian12');
  kubectl('delete node wn01');
  lab('reset', 'wn01');
  expect(site('-e', 'firewall=off').failures).toEqual([]);
  const nodes = kubectl('get nodes --no-headers -o wide').split('\n');
  expect(nodes.filter((node) => / Ready .* Rocky Linux 9/.test(node))).toHaveLength(4);
  expect(nodes.filter((node) => /^wn01 +Ready .* Debian GNU/.test(node))).toHaveLength(1);
  for (const name of hostNames) expect(ssh(name, 'systemctl is-active firewalld || :')).toBe('inactive');
  expect(changed(site())).toEqual([]);
});
