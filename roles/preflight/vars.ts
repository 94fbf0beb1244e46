import { z } from 'zod';
import { defaultContainerdRoot } from '../../kube/containerd/directories.ts';
import { kubePackagesVars } from '../../kube/kubeadm/packages.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { portSchema } from '../../kube/ports.ts';
import { fields } from '../../lib/index.ts';

const minimum = (cpus: number, memory: number, disk: number) =>
  z
    .strictObject({
      cpus: z.int().min(1).default(cpus).describe('number of CPUs'),
      memory: z.int().min(1).default(memory).describe('memory in MiB'),
      disk: z
        .int()
        .min(0)
        .default(disk)
        .describe('free MiB for images, containers and etcd data; not checked on a joined node'),
    })
    .prefault({});

const checkName = z.enum([
  'kernel',
  'cgroups',
  'modules',
  'platform',
  'mounts',
  'overlayfs',
  'routing',
  'dns',
  'leftovers',
  'firewall',
  'nodePorts',
  'resources',
  'system',
  'architecture',
  'clock',
  'address',
  'nodeName',
  'version',
  'proxy',
  'subnets',
  'ports',
  'auditLog',
  'identity',
  'endpoint',
  'vip',
  'repository',
  'downloads',
  'eviction',
  'mtu',
  'sysctls',
]);

export type CheckName = z.output<typeof checkName>;

const names = z.array(z.string()).default([]);

const requirements = z.strictObject({
  containerd: z.string().optional().describe('containerd version'),
  containerdRoot: z.string().default(defaultContainerdRoot).describe("containerd's data directory"),
  overlayfs: z.boolean().default(true).describe('whether containerd uses the overlayfs snapshotter'),
  conflictingPackages: names.describe('packages that must not be installed'),
  calico: z.string().optional().describe('Calico version, if it is the network plugin'),
  modules: names.describe('kernel modules that must be available'),
  tunnelModule: z.string().optional().describe("module of the pod network's encapsulation; not checked in a container"),
  minimumMtu: z.int().optional().describe('MTU that pod traffic needs between the nodes'),
  mayUseOtherInterface: z
    .boolean()
    .optional()
    .describe("whether pod traffic may use another interface than that of the host's address"),
  sysctls: z.record(z.string(), z.number()).optional().describe('the values that a node requires'),
  kubeProxyMode: z.string().optional().describe("kube-proxy's mode, or none"),
  pluginKernel: z.string().optional().describe('oldest kernel that the network plugin supports'),
  cniConfig: z.string().optional().describe('file of the network plugin in /etc/cni/net.d; no other may precede it'),
  hasDnsUpstreams: z.boolean().optional().describe("whether CoreDNS has name servers other than the host's"),
  resolvConf: z.string().optional().describe("the kubelet's resolvConf"),
  failCgroupV1: z.boolean().optional().describe("the kubelet's failCgroupV1"),
  shutdownSeconds: z.number().optional().describe('time for which the kubelet must be able to delay a shutdown'),
  etcdDataDir: z.string().optional().describe('data directory, if the host is an etcd member'),
  stackedEtcd: z.boolean().default(false).describe('whether kubeadm creates that member'),
  auditLog: z
    .strictObject({ directory: fields.absolutePath, mib: z.int() })
    .optional()
    .describe('directory of the audit log, and the MiB that it can grow to'),
  reserved: z
    .strictObject({ cpuList: z.string(), cpus: z.number(), memory: z.number() })
    .optional()
    .describe("the kubelet's reservedSystemCPUs, and the CPUs and MiB that it reserves"),
  eviction: z
    .array(z.strictObject({ field: z.string(), signal: z.string(), value: z.string(), path: z.string() }))
    .optional()
    .describe("the kubelet's thresholds for free disk space, each with the directory that it applies to"),
  undecided: z
    .array(z.enum(['firewall', 'selinux']))
    .optional()
    .describe('the unset vars; a host on which one of them would matter is refused'),
  managesFirewall: z.boolean().optional().describe('whether rules of another firewall get a note'),
  publicPorts: z.array(z.string()).optional().describe('additional open ports, if firewalld is set up'),
  ignorePreflightErrors: names.describe("kubeadm's checks that do not count"),
});

export type Requirements = z.output<typeof requirements>;

export const preflightSettings = z.strictObject({
  // The minimums of kubeadm's NumCPU and Mem preflight checks. It has none for disk space or for workers.
  minimum: minimum(2, 1700, 8192).describe('minimum resources of a control-plane node'),
  workerMinimum: minimum(1, 900, 8192).describe('minimum resources of any other host'),
  clockSkew: z.number().positive().default(5).describe('maximum clock difference from the controller, in seconds'),
  ignore: z.array(checkName).default([]).describe('checks that only print a note if they fail'),
});

export const preflightVars = preflightSettings.extend({
  controlPlane: z.boolean().default(false).describe('whether the host is a control-plane node'),
  node: z.boolean().default(true).describe('whether the host is a Node; false if it only runs etcd'),
  ports: z.array(portSchema).default([]).describe('ports that the cluster needs on the host; they must be free'),
  version: fields
    .version('1.29.6')
    .optional()
    .describe('Kubernetes version; a joined node that runs another version must be upgraded instead'),
  unknown: z
    .strictObject({ amd64: z.array(z.string()).default([]), arm64: z.array(z.string()).default([]) })
    .prefault({})
    .describe('required artifacts that have no checksum, by CPU architecture'),
  podSubnet: z.string().describe('pod CIDR; must not overlap with a route of the host'),
  serviceSubnet: z.string().describe('Service CIDR; must not overlap with a route of the host'),
  vip: clusterShape.vip.describe('virtual IP; must be unused, or held by a host of the inventory'),
  endpoint: z.string().optional().describe('HOST:PORT of the API endpoint; a joined node must already use it'),
  vipInterface: z.string().optional().describe("interface for the VIP; default: the interface with the host's address"),
  repository: kubePackagesVars
    .pick({ deb: true, rpm: true })
    .optional()
    .describe('repository of the Kubernetes packages'),
  requirements: requirements.prefault({}).describe('the settings that a new host is checked against'),
});

export type PreflightVars = z.output<typeof preflightVars>;

/** Whether kubeadm treats a failure of this check as a warning. It compares the names in lower case. */
export const kubeadmIgnores = ({ requirements: { ignorePreflightErrors } }: PreflightVars, check: string): boolean =>
  ignorePreflightErrors.some((name) => ['all', check.toLowerCase()].includes(name.toLowerCase()));
