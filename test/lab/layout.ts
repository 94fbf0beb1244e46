import { homedir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { byVersion, suppliedVersions } from './programs.ts';

/** The lab's names, addresses, ports, users and paths. */

export interface LabHost {
  readonly name: string;
  readonly address: string;
  /** The port on 127.0.0.1 that forwards to the host's sshd. */
  readonly port: number;
}

export const network = {
  name: 'konverge-lab',
  subnet: '10.77.0.0/24',
  gateway: '10.77.0.1',
  mirror: '10.77.0.2',
  /** Unused until keepalived claims it. */
  vip: '10.77.0.240',
} as const;

/** A second segment, for the hosts in KONVERGE_LAB_ROUTED. The machine routes IPv4 between the two, without NAT. */
export const routedNetwork = { name: 'konverge-lab-routed', subnet: '10.78.0.0/24', gateway: '10.78.0.1' } as const;

export type Network = typeof network | typeof routedNetwork;

export const hosts = {
  mn01: { name: 'mn01', address: '10.77.0.11', port: 22011 },
  mn02: { name: 'mn02', address: '10.77.0.22', port: 22022 },
  mn03: { name: 'mn03', address: '10.77.0.33', port: 22033 },
  wn01: { name: 'wn01', address: '10.77.0.100', port: 22100 },
  wn02: { name: 'wn02', address: '10.77.0.200', port: 22200 },
} as const satisfies Record<string, LabHost>;

export type HostName = keyof typeof hosts;

export const groups = {
  controlPlane: ['mn01', 'mn02', 'mn03'],
  workers: ['wn01', 'wn02'],
} as const satisfies Record<string, readonly HostName[]>;

/** Hosts that are in no group of hosts.ts, and start only when a command names them. */
const spareHosts = {
  xn01: { name: 'xn01', address: '10.77.0.41', port: 22041 },
  xn02: { name: 'xn02', address: '10.77.0.42', port: 22042 },
  xn03: { name: 'xn03', address: '10.77.0.43', port: 22043 },
  xn04: { name: 'xn04', address: '10.77.0.44', port: 22044 },
  xn05: { name: 'xn05', address: '10.77.0.45', port: 22045 },
  xn06: { name: 'xn06', address: '10.77.0.46', port: 22046 },
} as const satisfies Record<string, LabHost>;

export const spareNames: readonly string[] = Object.keys(spareHosts);

const nonZeroDigits = [1, 2, 3, 4, 5, 6, 7, 8, 9] as const;

/** The extra workers of a large cluster, en10 to en99. Like the spare hosts, they start only when a command names them. */
export const extraNames = nonZeroDigits.flatMap((tens) =>
  ([0, ...nonZeroDigits] as const).map((ones) => `en${tens}${ones}` as const),
);

/** For example, en10 has the address 10.77.0.110 and the port 22110. */
function extraHost(name: string): LabHost {
  const number = 100 + Number(name.slice('en'.length));
  return { name, address: `10.77.0.${number}`, port: 22000 + number };
}

// The schema gives the record the names as its key type.
const extraHosts = z
  .record(z.enum(extraNames), z.custom<LabHost>())
  .parse(Object.fromEntries(extraNames.map((name) => [name, extraHost(name)])));

export const containerHosts = { ...hosts, ...spareHosts, ...extraHosts } as const;
export type ContainerName = keyof typeof containerHosts;
export const isContainerName = (name: string): name is ContainerName => Object.hasOwn(containerHosts, name);
export const containerNames: readonly ContainerName[] = Object.keys(containerHosts).filter(isContainerName);

/** Returns the host that KONVERGE_LAB_MACHINE names, to which some tests move. */
export const selectedMachine = (): ContainerName | undefined =>
  z
    .enum(containerNames)
    .optional()
    .parse(process.env['KONVERGE_LAB_MACHINE'] || undefined);

/** Returns the network of a new host: the routed one if KONVERGE_LAB_ROUTED (`mn03,wn02`) names it. */
export const selectedNetwork = (name: ContainerName): Network =>
  (process.env['KONVERGE_LAB_ROUTED'] ?? '').split(',').includes(name) ? routedNetwork : network;

/** Returns the host's IPv4 address on a network. The last number is the same on both. */
export const addressOn = ({ gateway }: Network, name: ContainerName): string =>
  gateway.replace(/\d+$/, containerHosts[name].address.replace(/^.*\./, ''));

/** Returns the IPv6 address that goes with an IPv4 address of the lab, such as fd00:77::11 for 10.77.0.11. */
export const ipv6Address = (ipv4: string): string => ipv4.replace(/^10\.(\d+)\.0\./, 'fd00:$1::');

/** A virtual machine, which has its own kernel, clock and disks. */
export const vm = { name: 'vm01', address: '10.77.1.50', port: 22051 } as const satisfies LabHost;
/** An arm64 virtual machine. */
export const arm = { name: 'arm01', address: '10.77.1.64', port: 22064 } as const satisfies LabHost;

const vms = { vm01: vm, arm01: arm } as const;
export type VmName = keyof typeof vms;
export const isVmName = (name: string): name is VmName => Object.hasOwn(vms, name);

/**
 * Each VM has its own qemu user-mode network, because the lab's bridge is removed by `down`. qemu forwards connections to
 * the mirror. The default gateway is an unused address, so nothing else is reachable.
 */
export const vmNetwork = {
  subnet: '10.77.1.0/24',
  gateway: '10.77.1.1',
  unused: '10.77.1.254',
  /** The arm64 VM's mirror: an HTTP server that qemu spawns for each request. */
  mirror: '10.77.1.2',
  vip: '10.77.1.240',
} as const;

/**
 * The clock of an emulated VM. With `own`, time advances with the instruction count, so timeouts in the guest do not
 * depend on emulation speed. In real time on a busy machine, the API server exits before it becomes ready.
 */
export const vmTime = (): 'real' | 'own' => (process.env['KONVERGE_LAB_VM_TIME'] === 'own' ? 'own' : 'real');

/**
 * Optional additions to vm01. `selinux`: Debian's policy in permissive mode, with all files labelled. `neighbours`:
 * software that may share a host with Kubernetes.
 */
const vmExtras = ['selinux', 'neighbours'] as const;
export type VmExtra = (typeof vmExtras)[number];
export const vmExtra = (): VmExtra | undefined =>
  vmExtras.find((extra) => extra === process.env['KONVERGE_LAB_VM_WITH']);

/** A container or a virtual machine. */
export type AnyHostName = ContainerName | VmName;
export const getHost = (name: AnyHostName): LabHost => (isVmName(name) ? vms[name] : containerHosts[name]);

export const users = {
  root: 'root',
  /** sudo without a password, on every host. */
  sudoer: 'ops',
  /** sudo requires a password. Exists only on `host`. */
  passwordSudoer: { name: 'opspw', password: 'lab-password', host: 'wn02' },
} as const;

/** The available operating systems, defined by `systems` in artefacts.ts. */
export const systemNames = ['debian11', 'debian12', 'debian13', 'el9', 'newest'] as const;
export type SystemName = (typeof systemNames)[number];

/**
 * Returns the operating system for a new host. The default is Debian 12; KONVERGE_LAB_SYSTEMS overrides it for all hosts
 * (`el9`) or for some (`mn01=el9,wn01=el9`).
 */
export function selectedSystem(host: ContainerName): SystemName {
  const entries = (process.env['KONVERGE_LAB_SYSTEMS'] ?? '').split(',').filter((word) => word !== '');
  const requested = entries.findLast((word) => word.startsWith(`${host}=`) || !word.includes('='))?.replace(/^.*=/, '');
  const system = requested === undefined ? 'debian12' : systemNames.find((name) => name === requested);
  if (system !== undefined) return system;
  throw new Error(`KONVERGE_LAB_SYSTEMS: unknown system ${requested} (the lab has ${systemNames.join(', ')})`);
}

/** The mirror's addresses on the lab network. */
export const mirror = {
  name: 'mirror',
  port: 80,
  registryPort: 5000,
  url: 'http://mirror',
  registry: 'mirror:5000',
  /** The ports published on 127.0.0.1. */
  publishedPort: 22080,
  publishedRegistryPort: 22050,
} as const;

/** The directory in KONVERGE_LAB_BUNDLE is mounted on this host when it is created. See docs/operations/air-gapped.md. */
export const bundle = {
  host: 'wn02',
  folder: '/srv/bundle',
  port: 5080,
  from: () => process.env['KONVERGE_LAB_BUNDLE'],
} as const;

/** conda-forge's Kubernetes versions (recipes/kubernetes.sh), oldest first. */
const conda = {
  oldest: '1.29.4',
  older: ['1.30.3', '1.31.4', '1.32.3', '1.33.4'],
  previousPatch: '1.34.0',
  newest: '1.34.3',
} as const;

const versions = [...conda.older, conda.newest, ...suppliedVersions('kubernetes')].toSorted(byVersion);
const newest = versions.at(-1) ?? conda.newest;
const minorOf = (version: string): string => version.replace(/\.\d+$/, '');

/** The Kubernetes versions on the mirror. Only the last two follow KONVERGE_LAB_PROGRAMS. */
export const kubernetes = {
  /** The minor version of docs/examples/virtual-ip. */
  oldest: conda.oldest,
  older: conda.older,
  previousPatch: conda.previousPatch,
  /** The newest version of an earlier minor version than `default`. */
  previousMinor: versions.findLast((version) => minorOf(version) !== minorOf(newest)) ?? conda.older[3],
  default: newest,
} as const;

const calicoVersion = suppliedVersions('calico').at(-1) ?? '3.31.7';

/** The manifest of Calico or its stub, at the mirror's published port. */
export const calicoManifestUrl = `http://127.0.0.1:${mirror.publishedPort}/calico/v${calicoVersion}/manifests/calico-typha.yaml`;

/** Returns the arguments that select a Kubernetes version. konverge refuses the etcd image that 1.34.0 selects. */
export const versionArgs = (version: string): readonly string[] => [
  '-e',
  `versions.kubernetes=${version}`,
  ...(version === kubernetes.previousPatch ? ['-e', 'kubeadm.etcdImage.imageTag=3.6.5-0'] : []),
];

/** An image for pods that only need to exist. */
export const pauseImage = `${mirror.registry}/pause:3.10`;

/** An image with a shell, a web server and a web client. */
export const busyboxImage = `${mirror.registry}/busybox:stable`;

export const cacheDir = process.env['KONVERGE_LAB_CACHE'] ?? join(homedir(), '.cache', 'konverge-lab');
export const stateDir = join(cacheDir, 'state');
export const keyPath = join(stateDir, 'id_ed25519');
export const knownHostsPath = join(stateDir, 'known_hosts');
/** The directory with a VM's disks, pid file, known_hosts and console log. */
export const vmDirectory = (name: VmName): string => join(stateDir, name);
export const knownHostsFile = (name: AnyHostName): string =>
  isVmName(name) ? join(vmDirectory(name), 'known_hosts') : knownHostsPath;
/** A JSON file that maps each path on the mirror to its sha256. */
export const lockPath = join(stateDir, 'lab-lock.json');
/** The lock file of the arm64 mirror. Exists only while the VM does. */
export const armLockPath = join(vmDirectory(arm.name), 'lab-lock.json');

/** The vars that tests have applied to the production cluster. See test/faults/production-cluster.ts. */
export const productionRecordsDir = join(stateDir, 'production-cluster');

/** Each boot of a container appends its time to this file. */
export const bootLog = '/var/log/boots';

export const containerPrefix = 'konverge-lab-';
export const mirrorContainer = `${containerPrefix}mirror`;

export const hostNames: readonly HostName[] = [...groups.controlPlane, ...groups.workers];

/** The hosts of the variants, and of the tests that use hosts.ts: those in KONVERGE_LAB_HOSTS (`mn01,wn01`), or all five. */
export const selectedHosts = hostNames.filter(
  (name) => process.env['KONVERGE_LAB_HOSTS']?.split(',').includes(name) ?? true,
);

export const selectedGroups = {
  controlPlane: groups.controlPlane.filter((name) => selectedHosts.includes(name)),
  workers: groups.workers.filter((name) => selectedHosts.includes(name)),
} as const;
