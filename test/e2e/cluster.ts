import { expect, vi } from 'vitest';
import { quote } from '../../lib/index.ts';
import type { ContainerName } from '../lab/layout.ts';
import { addressIn, hostsOf, type Shape } from '../lab/shape.ts';
import { callWorkload, type Placement } from '../lab/workload.ts';
import { changed, lab, labInventory, playbook, type SiteRun, ssh } from './site.ts';
import { runStatus } from './status.ts';

/** Operates a cluster of any shape on the lab's hosts. */

/** Selects the shape for the playbooks that start next, and returns their inventory arguments. */
export function useShape(shape: Shape): readonly string[] {
  vi.stubEnv('LAB_SHAPE', JSON.stringify(shape));
  return labInventory('shape');
}

/** Recreates the shape's hosts, each in its subnet. */
export function resetHosts(shape: Shape): void {
  vi.stubEnv('KONVERGE_LAB_ROUTED', shape.routed?.join(',') ?? '');
  lab('reset', ...hostsOf(shape));
  vi.stubEnv('KONVERGE_LAB_ROUTED', '');
}

/** The lab has no DNS server, so the lookup of a name that /etc/hosts lacks would take 20 seconds. */
export const shortenLookups = (host: ContainerName): string =>
  ssh(host, 'echo options timeout:1 attempts:1 >>/etc/resolv.conf');

/**
 * Gives the shape's hosts the cluster that `site` builds with these arguments, from a saved copy if there is one. A test
 * of the installation uses `resetHosts` instead, and so does one whose vars name a file that it writes.
 */
export function startCluster(shape: Shape, ...args: readonly string[]): void {
  lab('cluster', '--shape', JSON.stringify(shape), ...args);
}

/** Runs a built-in playbook, and expects it to succeed. */
export function run(shape: Shape, name: string, ...args: readonly string[]): SiteRun {
  const result = playbook(`playbooks/${name}.ts`, ...useShape(shape), ...args);
  const { code, failures, stderr } = result;
  expect({ code, failures, stderr }).toEqual({ code: 0, failures: [], stderr: expect.any(String) });
  return result;
}

export const statusOf = (shape: Shape, ...args: readonly string[]) => runStatus(...useShape(shape), ...args);

const firstOf = ({ controlPlane: [first] }: Shape): ContainerName => first ?? expect.unreachable('no control plane');

/** Runs kubectl on the first control-plane node. */
export const kubectlIn = (shape: Shape, args: readonly string[], input?: string): string =>
  ssh(firstOf(shape), `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args.map(quote).join(' ')}`, input);

/** Returns `NAME STATUS` for each Node. */
export const nodeStates = (shape: Shape): readonly string[] =>
  kubectlIn(shape, ['get', 'nodes', '--no-headers'])
    .split('\n')
    .map((line) => line.split(/ +/, 2).join(' '));

/** Expects that exactly the shape's hosts are Ready Nodes, and that a pod on one reaches a pod on another by name. */
export function expectWorkingCluster(shape: Shape, placement: Placement): void {
  expect(nodeStates(shape)).toEqual(
    hostsOf(shape)
      .toSorted()
      .map((name) => `${name} Ready`),
  );
  expect(callWorkload((args, input) => kubectlIn(shape, args, input), placement)).toBe(`Hello from ${placement.to}`);
}

/** Expects that every kubelet and every API server runs this version. */
export function expectVersion(shape: Shape, version: string): void {
  const kubelets = kubectlIn(shape, ['get', 'nodes', '-o', 'jsonpath={.items[*].status.nodeInfo.kubeletVersion}']);
  expect(kubelets.split(' ')).toEqual(hostsOf(shape).map(() => `v${version}`));
  for (const name of shape.controlPlane) {
    const server = `https://${addressIn(shape, name)}:6443`;
    expect(kubectlIn(shape, ['--server', server, 'get', '--raw', '/version'])).toContain(`"v${version}"`);
  }
}

export function expectConverged(shape: Shape, ...args: readonly string[]): void {
  expect(changed(run(shape, 'site', ...args))).toEqual([]);
}

/** Returns the names of the healthy etcd members. Expects that status finds no error. */
export function healthyMembers(shape: Shape, ...args: readonly string[]): readonly string[] {
  const { status, findings } = statusOf(shape, ...args);
  expect(findings.filter((finding) => finding.startsWith('error'))).toEqual([]);
  return (status.etcd?.members ?? []).flatMap(({ name, healthy }) => (healthy ? [name] : [])).toSorted();
}
