import { homedir } from 'node:os';
import { join } from 'node:path';

/** Every constant of the lab: names, addresses, ports, users, paths. Nothing else in the lab repeats one of them. */

export interface LabHost {
  readonly name: string;
  readonly address: string;
  /** Where the host's sshd is published, on 127.0.0.1. */
  readonly port: number;
}

export const network = {
  name: 'konverge-lab',
  subnet: '10.77.0.0/24',
  gateway: '10.77.0.1',
  mirror: '10.77.0.2',
  /** Nobody's, until keepalived claims it. */
  vip: '10.77.0.240',
} as const;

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

/** A virtual machine: a host with a kernel, a clock and disks of its own. */
export const vm = { name: 'vm01', address: '10.77.1.50', port: 22051 } as const satisfies LabHost;
/** Another one, whose processor is of another kind. */
export const arm = { name: 'arm01', address: '10.77.1.64', port: 22064 } as const satisfies LabHost;

const vms = { vm01: vm, arm01: arm } as const;
export type VmName = keyof typeof vms;
export const isVmName = (name: string): name is VmName => Object.hasOwn(vms, name);

/**
 * Each has a network of its own. It is qemu's, not the lab's bridge, which comes and goes with the lab: qemu speaks to the mirror in its name.
 * The default gateway is an address that nobody has, so that it reaches nothing else.
 */
export const vmNetwork = {
  subnet: '10.77.1.0/24',
  gateway: '10.77.1.1',
  nobody: '10.77.1.254',
  /** Where the machine of arm64 has a mirror of its own, which is a program that its qemu runs for each request. */
  mirror: '10.77.1.2',
  vip: '10.77.1.240',
} as const;

/**
 * How time passes in a virtual machine whose processor is emulated. `own`: as its processor gets on, so that it finds itself on a machine
 * of usual speed, and what has a minute there has enough of it. In real time, on a busy machine, an API server ended before it was ready.
 */
export const vmTime = (): 'real' | 'own' => (process.env['KONVERGE_LAB_VM_TIME'] === 'own' ? 'own' : 'real');

/**
 * What the next vm01 that is made has besides. `selinux`: Debian's policy, permissive, and every file labelled. `neighbours`: programs that
 * may share a host with Kubernetes.
 */
const vmExtras = ['selinux', 'neighbours'] as const;
export type VmExtra = (typeof vmExtras)[number];
export const vmExtra = (): VmExtra | undefined =>
  vmExtras.find((extra) => extra === process.env['KONVERGE_LAB_VM_WITH']);

/** Whoever has an sshd. */
export type AnyHostName = HostName | VmName;
export const hostOf = (name: AnyHostName): LabHost => (isVmName(name) ? vms[name] : hosts[name]);

export const users = {
  root: 'root',
  /** sudo without a password, on every host. */
  sudoer: 'ops',
  /** sudo asks for the password; on `askingHost` only. */
  asking: { name: 'opspw', password: 'lab-password', host: 'wn02' },
} as const;

/** What a host can run; `systems` in artefacts.ts says what each is made of. */
export const systemNames = ['debian12', 'debian13', 'el9'] as const;
export type SystemName = (typeof systemNames)[number];

/**
 * What a host runs when it is made: Debian 12, unless KONVERGE_LAB_SYSTEMS says otherwise, for all (`el9`) or for some
 * (`mn01=el9,wn01=el9`).
 */
export function systemOf(host: HostName): SystemName {
  const words = (process.env['KONVERGE_LAB_SYSTEMS'] ?? '').split(',').filter((word) => word !== '');
  const wished = words.findLast((word) => word.startsWith(`${host}=`) || !word.includes('='))?.replace(/^.*=/, '');
  const found = wished === undefined ? 'debian12' : systemNames.find((name) => name === wished);
  if (found !== undefined) return found;
  throw new Error(`KONVERGE_LAB_SYSTEMS: there is no system ${wished} (the lab has ${systemNames.join(', ')})`);
}

/** The mirror as a host of the lab sees it. */
export const mirror = {
  name: 'mirror',
  port: 80,
  registryPort: 5000,
  url: 'http://mirror',
  registry: 'mirror:5000',
  /** The same two on 127.0.0.1, for tests on this machine. */
  publishedPort: 22080,
  publishedRegistryPort: 22050,
} as const;

/** A host that has a bundle (docs/bundle.md) when it is made: the folder that KONVERGE_LAB_BUNDLE names. Port: where it is served. */
export const bundle = {
  host: 'wn02',
  folder: '/srv/bundle',
  port: 5080,
  from: () => process.env['KONVERGE_LAB_BUNDLE'],
} as const;

/** Versions of Kubernetes that the mirror has (recipes/kubernetes.sh), in order; `own` is the default. */
export const kubernetes = { older: ['1.30.3', '1.31.4', '1.32.3', '1.33.4'], before: '1.34.0', own: '1.34.3' } as const;

/** The manifest of the Calico stub, as this machine reaches it. */
export const calicoManifestUrl = `http://127.0.0.1:${mirror.publishedPort}/calico/v3.31.7/manifests/calico-typha.yaml`;

/** The words that ask for another version than the default. */
export const at = (version: string): readonly string[] => ['-e', `versions.kubernetes=${version}`];

/** An image that does nothing, for pods that only have to be there. */
export const pauseImage = `${mirror.registry}/pause:3.10`;

/** An image with a shell, a web server and a web client. */
export const busyboxImage = `${mirror.registry}/busybox:stable`;

export const cacheDir = process.env['KONVERGE_LAB_CACHE'] ?? join(homedir(), '.cache', 'konverge-lab');
export const stateDir = join(cacheDir, 'state');
export const keyPath = join(stateDir, 'id_ed25519');
export const knownHostsPath = join(stateDir, 'known_hosts');
/** What a virtual machine is while it runs: disks, process, key, console. */
export const vmDirOf = (name: VmName): string => join(stateDir, name);
export const knownHostsOf = (name: AnyHostName): string =>
  isVmName(name) ? join(vmDirOf(name), 'known_hosts') : knownHostsPath;
/** path on the mirror → sha256 */
export const lockPath = join(stateDir, 'lab-lock.json');
/** The same of the mirror of arm64; there as long as its machine is. */
export const armLockPath = join(vmDirOf(arm.name), 'lab-lock.json');

export const containerPrefix = 'konverge-lab-';
export const mirrorContainer = `${containerPrefix}mirror`;

export const hostNames: readonly HostName[] = [...groups.controlPlane, ...groups.workers];

export function isHostName(name: string): name is HostName {
  return Object.hasOwn(hosts, name);
}
