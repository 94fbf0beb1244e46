import { X509Certificate } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { isLoopbackName } from '../../kube/endpoint/state.ts';
import type { Report } from '../../kube/host/report.ts';
import { repairCommand } from '../../kube/kubeadm/drift.ts';
import type { Diagnostic, Facts, HostView } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import type { PreflightState } from './probe.ts';

/** Another reachable host of the inventory. */
export interface OtherHost {
  readonly name: string;
  readonly address: string;
  readonly facts: Facts;
}

/** Checks the identifiers that cloned machines share and that kubeadm's installation guide requires to be unique. */
export function checkIdentity(host: HostView, facts: Facts, others: readonly OtherHost[]): readonly Diagnostic[] {
  const mac = findMac(host.address, facts);
  return others.flatMap((other) => {
    const problems: Diagnostic[] = [];
    if (facts.machineId === other.facts.machineId) {
      problems.push({
        message: `the machine-id is the same as on ${other.name}`,
        fix: 'on one of the two hosts, run `rm /etc/machine-id && systemd-machine-id-setup` and reboot',
      });
    }
    if (mac !== undefined && hasMac(other, mac)) {
      problems.push({
        message: `the MAC address ${mac} is the same as on ${other.name}`,
        fix: 'assign a new MAC address to one of the two machines in the hypervisor',
      });
    }
    if (hasSameProductUuid(facts, other.facts)) {
      problems.push({
        message: `the product_uuid is the same as on ${other.name}`,
        fix: "assign a new UUID to one of the two machines, in the hypervisor or with the vendor's tool",
      });
    }
    return problems;
  });
}

// Only the interface in the cluster network counts. The MAC addresses of bridges, pods and a BMC's USB interface
// (AMI: be:3a:f2:b6:05:9f) are the same on many machines, which is harmless.
const findMac = (address: string, { interfaces }: Facts): string | undefined =>
  interfaces.find((nic) => hasAddress(nic, address))?.mac;

// Compare the MAC address first, which is cheaper: this runs for every pair of hosts, and each pod adds an interface.
const hasMac = ({ address, facts }: OtherHost, mac: string): boolean =>
  facts.interfaces.some((nic) => nic.mac === mac && hasAddress(nic, address));

const hasAddress = ({ addresses }: Facts['interfaces'][number], address: string): boolean =>
  addresses.some((cidr) => cidr.startsWith(`${address}/`));

// Containers report the product_uuid of their shared host machine.
const hasSameProductUuid = (a: Facts, b: Facts): boolean =>
  a.container === undefined &&
  b.container === undefined &&
  a.productUuid !== undefined &&
  a.productUuid === b.productUuid &&
  !isPlaceholderUuid(a.productUuid);

/** Whether the UUID is a vendor placeholder: one repeated digit, or AMI's example value. */
const isPlaceholderUuid = (uuid: string): boolean =>
  /^(.)\1*$/.test(uuid.replaceAll('-', '')) || uuid === '03000200-0400-0500-0006-000700080009';

/** Returns the name in the subject `CN=system:node:NAME` (kubernetes.io, "Using Node Authorization"), if it can be read. */
export function readNodeName(pem: string): string | undefined {
  try {
    return /^CN=system:node:(.+)$/m.exec(new X509Certificate(pem).subject)?.[1];
  } catch {
    return undefined;
  }
}

/** Checks that a joined node keeps its name. After a rename, its kubelet (`system:node:OLD`) would no longer be authorized. */
export const checkRegisteredName = (name: string, node: string | undefined): readonly Diagnostic[] =>
  problemIf(node !== undefined && node !== name, {
    message: `the host is registered as Node ${node}, but is named ${name} in the inventory`,
    fix: `rename it to ${node} in the inventory, or first remove it from that cluster (kubectl drain, kubectl delete node, kubeadm reset)`,
  });

export const checkNodeName = ({ name }: HostView, { certificate = '' }: PreflightState): readonly Diagnostic[] =>
  checkRegisteredName(name, readNodeName(certificate));

/** Checks that a joined node runs the configured version. Installing another would upgrade nodes out of order, without a drain. */
export function checkNodeVersion({ kubelet }: PreflightState, version: string | undefined): readonly Diagnostic[] {
  return problemIf(kubelet !== undefined && version !== undefined && kubelet !== version, {
    message: `the node runs Kubernetes ${kubelet}, but versions.kubernetes is ${version}`,
    fix: 'run npx konverge upgrade with the same flags, or set versions.kubernetes back to the running version',
  });
}

/** Checks that the vars keep the name and the port of the endpoint, which every kubeconfig of the cluster contains. */
export function checkSameEndpoint(report: Report, desired: string | undefined): readonly Diagnostic[] {
  const [, host, port] = /^https:\/\/([\w.-]+):(\d+)$/.exec(report('endpoint')[0] ?? '') ?? [];
  if (desired === undefined || host === undefined || `${host}:${port}` === desired) return [];
  // konverge never writes such an endpoint, so the operator has edited the file.
  if (isLoopbackName(host) || host.startsWith('127.')) return [];
  const restore = isIPv4(host)
    ? `an endpoint without a name cannot change: in cluster.endpoint, set vip (or host) to ${host} and port to ${port}, and no name`
    : `in cluster.endpoint, set name: ${host} and port: ${port}; vip and host can then change, if the load balancer listens on port ${port}`;
  return [
    {
      message: `the host has joined a cluster at ${host}:${port}, but the vars make the endpoint ${desired}`,
      fix: `${restore}. For clients that need another name or port, add the name to cluster.certSANs. If its kubeconfig was edited, run \`${repairCommand('kubeadm-files')}\`. If the host belongs to another cluster, reset it`,
    },
  ];
}
