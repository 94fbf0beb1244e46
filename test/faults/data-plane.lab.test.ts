/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [cluster/features/health, commands/status, playbooks/status.ts, playbooks/verify.ts, roles/verify]
proves:
  Verification of pod traffic, Services and DNS: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { env, inventoryFile, playbook, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';

const nodes = ['mn01', 'mn02', 'mn03', 'wn01', 'wn02'] as const;
type Node = (typeof nodes)[number];

const get = (what: string, path: string): string =>
  ssh('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf get ${what} -o jsonpath='${path}'`);

function dnsNodes(): readonly Node[] {
  const names = get('-n kube-system pods -l k8s-app=kube-dns', '{.items[*].spec.nodeName}').split(' ');
  return nodes.filter((name) => names.includes(name));
}

/**
 * Expects that verify and status both fail with this message while the iptables rules exist, and removes the rules.
 * verify must fail exactly the nodes with a rule, within a minute, with one line each.
 */
function expectFailure(rules: readonly (readonly [Node, string])[], message: RegExp): void {
  const added: (readonly [Node, string])[] = [];
  try {
    for (const [node, rule] of rules) {
      ssh(node, `iptables -w -I ${rule}`);
      added.push([node, rule]);
    }
    const verify = playbook('playbooks/verify.ts');
    expect(new Set(verify.failures.map(({ host }) => host))).toEqual(new Set(rules.map(([node]) => node)));
    for (const { error } of verify.failures)
      expect(error.message.split('\n')).toEqual([expect.stringMatching(message)]);
    expect(verify.seconds).toBeLessThan(60);
    expect(verify.code).toBe(2);
    const { status } = runStatus();
    expect(status.dataPlane?.problems.join('\n')).toMatch(message);
    expect(status.exitCode).toBe(2);
  } finally {
    for (const [node, rule] of added) ssh(node, `iptables -w -D ${rule}`);
  }
}

describe('verify and status test the data plane', () => {
  it('name the two nodes between which pod traffic is dropped', () => {
    const [to] = dnsNodes();
    const from = to === 'wn02' ? 'wn01' : 'wn02';
    const subnet = get(`node ${to}`, '{.spec.podCIDR}');
    expectFailure(
      [[from, `POSTROUTING -t mangle -d ${subnet} -j DROP`]],
      new RegExp(`from ${from}: pod traffic to ${to} .*is dropped\\. Likely cause: a firewall or the network drops`),
    );
  });

  it('name the one node whose pod traffic is dropped', () => {
    const node = dnsNodes().includes('wn02') ? 'wn01' : 'wn02';
    const subnets = nodes.filter((name) => name !== node).map((name) => get(`node ${name}`, '{.spec.podCIDR}'));
    expectFailure(
      [[node, `POSTROUTING -t mangle -d ${subnets.join(',')} -j DROP`]],
      new RegExp(`(from|between) ${node}.* is dropped\\. Likely cause: a firewall or the network drops`),
    );
  });

  it('report that CoreDNS is Ready but unreachable', () => {
    expectFailure(
      // Dropping the queries would fail the node's own with EPERM, which counts as a rejection.
      dnsNodes().map((node) => [node, 'PREROUTING -t mangle -p udp --sport 53 -j DROP']),
      /DNS pod .* does not resolve .* CoreDNS is Ready but unreachable/,
    );
  });

  it('name the node that has no Service rules', () => {
    const addresses = get('services --all-namespaces', '{.items[*].spec.clusterIP}').match(/[\d.]+/g) ?? [];
    const services = `-d ${addresses.join(',')}`;
    // kube-proxy would restore deleted rules, so they are bypassed. The DROP keeps untranslated packets on the node.
    expectFailure(
      [
        ['wn01', `POSTROUTING -t mangle ${services} -j DROP`],
        ['wn01', `OUTPUT -t nat ${services} -j ACCEPT`],
        ['wn01', `PREROUTING -t nat ${services} -j ACCEPT`],
      ],
      /from wn01: the Service kubernetes .* no Service rules/,
    );
  });

  it('pass once the rules are removed, and verify prints a summary', () => {
    const args = ['--import', 'tsx', 'playbooks/verify.ts', '--inventory', inventoryFile, '-e', 'verify.seconds=90'];
    const { status: code, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', env: env() });
    expect(stdout).toMatch(
      /Verified: pod traffic passes .*\nVerified: the cluster IP .*\nVerified: cluster DNS .* 5 nodes/,
    );
    expect(stdout).not.toContain('Nothing to do');
    expect(code).toBe(0);
    expect(runStatus().status.dataPlane).toMatchObject({ problems: [], skipped: [], verified: { length: 3 } });
  });
});
