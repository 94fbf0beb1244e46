/* evidence
needs: own hosts
keepsDefaultCluster: true
releaseBinaries: [calico, crictl]
covers: [commands/rotate-ca, kube/calico, kube/network, roles/calico, roles/restore, roles/verify]
proves:
  "Calico with VXLAN between subnets: policies, upgrade, rotate-ca, reboot, restore, remove and reset": cluster with real programs
*/

import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { expectAddressesRecorded, listCalicoLeftovers, listPodAddresses } from '../e2e/calico.ts';
import {
  cp3,
  createProjectOnBareHosts,
  expectWorkingCluster,
  machines,
  resetCluster,
  setVersion,
  worker1,
} from '../e2e/packaged-cluster.ts';
import { expectNoChanges, konverge, project, readStatus, tryKonverge } from '../e2e/project.ts';
import { lab, ssh } from '../e2e/site.ts';
import { kubernetes } from '../lab/layout.ts';
import { suppliedVersions } from '../lab/programs.ts';
import { editHosts, kubectl as kubectlIn, setVars } from '../lab/quick-start.ts';
import type { Kubectl } from '../lab/workload.ts';
import {
  deployService,
  isFailedCall,
  namespace,
  readCalls,
  waitForService,
  withoutFailedCall,
} from './service-client.ts';

/** Needs Calico and crictl in KONVERGE_LAB_PROGRAMS. The steps run in order; `-t` repeats one on the existing cluster. */

const kubectl: Kubectl = (args, input) => kubectlIn(project, args, input);
const confirmed = ['--json', '--yes', 'kubernetes'];

const denyIngress = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny', namespace },
  spec: { podSelector: {}, policyTypes: ['Ingress'] },
};

/** Denies everything but DNS queries, outside kube-system. */
const defaultDeny = {
  apiVersion: 'crd.projectcalico.org/v1',
  kind: 'GlobalNetworkPolicy',
  metadata: { name: 'default.deny' },
  spec: {
    namespaceSelector: 'kubernetes.io/metadata.name != "kube-system"',
    types: ['Ingress', 'Egress'],
    egress: [{ action: 'Allow', protocol: 'UDP', destination: { selector: 'k8s-app == "kube-dns"', ports: [53] } }],
  },
};

const pollOptions = { timeout: 90_000, interval: 3000 };

async function expectCalls(toFail: boolean): Promise<void> {
  const outcomes = () => new Set(readCalls(kubectl, new Date(Date.now() - 12_000)).map(isFailedCall));
  await expect.poll(outcomes, pollOptions).toEqual(new Set([toFail]));
}

/** Applies a policy that stops all calls of the Service, and deletes it afterwards. */
async function underPolicy(policy: object, step: () => void): Promise<void> {
  kubectl(['apply', '-f', '-'], JSON.stringify(policy));
  try {
    await expectCalls(true);
    step();
  } finally {
    kubectl(['delete', '-f', '-'], JSON.stringify(policy));
  }
  await expectCalls(false);
}

const ipamBlocks = z.object({
  items: z.array(
    z.object({
      spec: z.object({
        cidr: z.string(),
        allocations: z.array(z.int().nullable()),
        attributes: z.array(z.object({ secondary: z.object({ pod: z.string().optional() }).optional() })).nullish(),
      }),
    }),
  ),
});

/** Returns `POD ADDRESS` for each address that Calico's IPAM has allocated to a pod. A block has 64 addresses. */
function listAllocations(): readonly string[] {
  const { items } = ipamBlocks.parse(JSON.parse(kubectl(['get', 'ipamblocks', '-o', 'json'])));
  return items.flatMap(({ spec: { cidr, allocations, attributes } }) =>
    allocations.flatMap((index, offset) => {
      const pod = index === null ? undefined : attributes?.[index]?.secondary?.pod;
      const address = cidr.replace(/(\d+)\/26$/, (_, first: string) => String(Number(first) + offset));
      return pod === undefined ? [] : [`${pod} ${address}`];
    }),
  );
}

describe.runIf(suppliedVersions('calico').length > 0 && suppliedVersions('crictl').length > 0)('real Calico', () => {
  it('site installs the cluster from the package, and pods talk through VXLAN', { timeout: 30 * 60_000 }, async () => {
    createProjectOnBareHosts(kubernetes.previousMinor);
    setVars(project, { calico: { encapsulation: 'vxlan' } });
    konverge('site', '--json');
    konverge('kubeconfig');
    expectWorkingCluster(kubernetes.previousMinor);
    expect(ssh(worker1, 'ip route')).toMatch(/\/26 via \S+ dev vxlan\.calico/);
    expectNoChanges('site');
    deployService(kubectl);
    await expectCalls(false);
  });

  it('a NetworkPolicy stops the calls, and verify raises no false alarm', async () => {
    await underPolicy(denyIngress, () => konverge('verify', '--json'));
    expectNoChanges('site');
  });

  it('a default-deny policy does not hide that a node drops VXLAN', async () => {
    await underPolicy(defaultDeny, () => {
      expect(readStatus().dataPlane).toMatchObject({ problems: [], verified: { length: 3 } });
      const rule = 'PREROUTING -t raw -p udp --dport 4789 -j DROP';
      ssh(worker1, `iptables -w -I ${rule}`);
      try {
        const { code, failures } = tryKonverge('verify', '--json');
        expect([code, JSON.stringify(failures)]).toEqual([2, expect.stringContaining('drops VXLAN (UDP port 4789)')]);
        expect(readStatus().dataPlane?.problems).toEqual([expect.stringMatching(/worker1.*drops VXLAN/)]);
      } finally {
        ssh(worker1, `iptables -w -D ${rule}`);
      }
    });
  });

  it('upgrade fails no call of the Service', { timeout: 40 * 60_000 }, async () => {
    setVersion(kubernetes.default);
    await withoutFailedCall(kubectl, 'upgrade', () => konverge('upgrade', '--json'));
    expectWorkingCluster();
    expectNoChanges('site');
  });

  it('rotate-ca fails no call of the Service, and new pods get an address', { timeout: 40 * 60_000 }, async () => {
    await withoutFailedCall(kubectl, 'rotate-ca', () => {
      konverge('rotate-ca', ...confirmed);
      konverge('rotate-ca', '--finish', ...confirmed);
      konverge('kubeconfig');
    });
    expectWorkingCluster();
    expectNoChanges('site');
  });

  it('the pods of a rebooted worker come back with new addresses', async () => {
    konverge('backup', '--json');
    const before = listPodAddresses(kubectl);
    lab('stop', worker1);
    lab('start', worker1);
    await expect.poll(() => listPodAddresses(kubectl), { ...pollOptions, timeout: 240_000 }).not.toEqual(before);
    waitForService(kubectl);
    expectNoChanges('site');
    await expectCalls(false);
  });

  it("after restore, Calico's IPAM has the address of every running pod", { timeout: 20 * 60_000 }, async () => {
    const { stdout } = konverge('restore', '--from', readStatus().backup?.file ?? '', ...confirmed);
    expect(stdout).toMatch(/recreated \d+ pods? with a new address since the backup: .*shop\/client/);
    waitForService(kubectl);
    await expectAddressesRecorded(kubectl);
    const running = listPodAddresses(kubectl).map(({ name, address }) => `${name} ${address}`);
    expect(listAllocations()).toEqual(expect.arrayContaining(running));
    const unused = listAllocations().filter((entry) => !running.includes(entry));
    process.stdout.write(
      `restore: ${running.length} pods; addresses that Calico has not yet released: ${unused.length}\n`,
    );
    expectNoChanges('site');
    await expectCalls(false);
  });

  it('remove leaves nothing of Calico on a node but the IP sets that it names', async () => {
    editHosts(project, (text) => text.replace('cp3: { ', "cp3: { state: 'leaving', "));
    const { stdout } = konverge('remove', '--json', '--yes', 'cp3');
    expect(stdout).toContain('until cp3 reboots, the network plugin leaves its IP sets');
    expect(listCalicoLeftovers(cp3)).toBe('');
    expect(ssh(cp3, 'pgrep -l containerd-shim; :')).toBe('');
    expectNoChanges('site');
    await expectCalls(false);
  });

  it('reset leaves nothing of Calico, although its CNI plugin cannot reach the API', () => {
    resetCluster();
    expect(machines.map(listCalicoLeftovers)).toEqual(machines.map(() => ''));
    expect(machines.map((name) => ssh(name, 'pgrep -l containerd-shim; :'))).toEqual(machines.map(() => ''));
  });
});
