import type { ZodObject, ZodType } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import type { IpFamily } from '../core/ip.ts';
import type { Secret } from '../core/secret.ts';
import type { Decryptor } from '../secrets/decryptor.ts';
import type { VaultDecryptor } from './decryption.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedNote } from './problems.ts';
import type { MapTree, VarPath } from './tree.ts';

/** SSH settings for a host. They override ssh_config(5) and the defaults. */
export interface SshSettings {
  /** The name or address to connect to. Default: the host's `address`. */
  readonly host?: string;
  readonly port?: number;
  /** Default: the user in ssh_config, or else root. */
  readonly user?: string;
  readonly password?: Secret<string>;
  /** The path of the private key. */
  readonly identity?: string;
  /** The passphrase of the private key. Without it, konverge tries the agent and then prompts. */
  readonly passphrase?: Secret<string>;
  /** ProxyJump: `user@bastion:port`, or a Host in ssh_config. */
  readonly jump?: string;
  /** Settings for the bastions, where they differ from the host's. */
  readonly bastion?: Pick<SshSettings, 'identity' | 'passphrase' | 'knownHosts' | 'hostKeys'>;
  /** The known_hosts file. Default: UserKnownHostsFile in ssh_config. /dev/null is ignored, because it records no keys. */
  readonly knownHosts?: string;
  /** `yes` (the default) rejects unknown keys and `accept-new` records them. A changed key is always rejected. */
  readonly hostKeys?: 'yes' | 'accept-new';
  /**
   * The SSH client: `node-ssh` is built in, `openssh` runs the system's ssh. `auto` (the default, unless
   * KONVERGE_SSH_TRANSPORT is set) uses node-ssh, and openssh for what node-ssh does not support.
   */
  readonly transport?: 'auto' | 'node-ssh' | 'openssh';
  /** Lets commands on the host use the controller's SSH agent. Default: false, regardless of ssh_config. */
  readonly forwardAgent?: boolean;
  /** Options for ssh(1) -o, such as `CertificateFile=~/.ssh/prod-cert.pub`. They override ssh_config. */
  readonly options?: readonly string[];
}

export interface BecomeSettings {
  /** `auto` uses sudo, and `sudosu` runs su through sudo. No method is used if the user is root. */
  readonly method: 'auto' | 'none' | 'sudo' | 'doas' | 'su' | 'sudosu';
  /** The user's password for sudo, or root's for su. doas needs a `nopass` rule instead. */
  readonly password?: Secret<string>;
}

/** How to reach a host that is a container: with `podman exec` or `docker exec` on the controller. */
export interface ContainerSettings {
  readonly engine: 'podman' | 'docker';
  /** The container's name or id. Default: the host's `address`. */
  readonly name?: string;
  /** The user to start commands as. Default: the container's. */
  readonly user?: string;
}

/** One host in hosts.ts. */
export interface HostEntry {
  /** The host's IPv4 address in the cluster network, used as InternalIP, etcd peer and haproxy backend, or its DNS name. */
  readonly address: string;
  /** The host's second InternalIP in a dual-stack cluster. Default: the AAAA record, if `address` is a name. */
  readonly ipv6Address?: string;
  readonly ssh?: SshSettings;
  readonly become?: BecomeSettings;
  /** The host is the machine that konverge runs on, and is reached without SSH. */
  readonly local?: boolean;
  /** The host is a container, and is reached without SSH. */
  readonly container?: ContainerSettings;
  /** `leaving` marks a host that is to be removed from the cluster. See `Cluster.leaving`. */
  readonly state?: HostState;
  /** Multiplies every timeout for a slow host. A positive integer; default 1. */
  readonly timeoutMultiplier?: number;
  /** Host vars. They override group vars, and `host_vars/NAME.yaml` overrides them. */
  readonly vars?: Readonly<Record<string, unknown>>;
}

/** A host without a state is a regular member of the cluster. */
export type HostState = 'leaving';

/** One host as roles and playbooks see it. */
export interface HostView<V = unknown> {
  readonly name: string;
  /** In a cluster's inventory, this is an IPv4 address even if hosts.ts has a name. */
  readonly address: string;
  readonly ipv6Address?: string;
  /** The name in hosts.ts that `address` was resolved from. */
  readonly dnsName?: string;
  readonly groups: readonly string[];
  readonly state?: HostState;
  readonly timeoutMultiplier?: number;
  readonly vars: V;
}

/** One host with its connection settings. */
export interface Host<V = unknown> extends HostView<V> {
  readonly ssh: SshSettings;
  readonly become: BecomeSettings;
  readonly local: boolean;
  readonly container?: ContainerSettings & { readonly name: string };
}

/** The source of the vars. It is read when the inventory loads, so importing hosts.ts has no side effects. */
export interface VarsSource<V, M = unknown> {
  /** The folder with `all.yaml` and one file per group, relative to the inventory file. */
  readonly folder: string;
  /** The vars of every host. */
  readonly schema: ZodType<V>;
  /** Further vars that only the hosts of a group have. */
  readonly groupSchemas?: Readonly<Record<string, ZodObject>>;
  /** Never set. It carries the type of each group's further vars. */
  readonly groupTypes?: M;
  /** Runs cross-host checks, such as for overlapping CIDRs, after schema validation. */
  check(hosts: readonly HostView<V>[]): readonly Problem[];
}

/** A result of a cross-host check. `path` is the var's path, or empty for the inventory itself. */
export interface Problem {
  readonly path: readonly (string | number)[];
  readonly message: string;
  /** What the operator can do about it, in the imperative mood. */
  readonly fix?: string;
  readonly host?: string;
  /** A `note` is printed but does not stop the run. */
  readonly severity?: 'note';
  /** Makes a `note` the fault with this id, which refuses the run unless the project accepts it. */
  readonly faultId?: string;
  /** The host's `address` is a DNS name, and the check needs its address of this family. It runs again with that address. */
  readonly resolve?: IpFamily;
}

/** The result of `defineInventory`, which hosts.ts exports as `inventory`. */
export interface InventoryDefinition<G extends string = string, V = unknown, M = unknown> {
  readonly vars: VarsSource<V, M>;
  readonly hosts: Readonly<Record<string, HostEntry>>;
  /** The members of each group: hosts and other groups. */
  readonly groups: Readonly<Record<G, readonly string[]>>;
  /** Present if hosts and groups were read from an Ansible inventory. */
  readonly source?: InventorySource;
}

/** The effective vars after loading. */
export interface LoadedVars {
  /** The folder that konverge's group vars were read from. */
  readonly folder: string;
  readonly valueAt: (host: string, path: VarPath) => unknown;
}

/** What an Ansible inventory provides besides hosts and groups. */
export interface InventorySource {
  readonly locations: InventoryLocations;
  /** The directory of the Ansible inventory, with its group_vars and host_vars. Of several, the first. */
  readonly folder?: string;
  /** The files and directories that were read, as Ansible's `--inventory` takes them. */
  readonly paths?: readonly string[];
  /** Present if the project shares a repository with Ansible. */
  readonly repository?: AnsibleRepository;
  /** The option of `fromAnsible` that selects Ansible's rules. */
  readonly ansibleVersion?: string | undefined;
  /** Returns a formatted note for each host or var that this version of ansible-core reads differently. */
  readonly compareWithAnsible?: (version: string, overrides?: MapTree) => readonly string[];
  /** Returns Ansible's `hostvars`. `onSecret` is called when a value is read that was encrypted or is from the environment. */
  readonly openHostVars?: (overrides: MapTree | undefined, onSecret: () => void) => HostVarsReader;
  /** Why konverge cannot connect to a host whose connection vars it does not support. */
  readonly findConnectionProblem?: (host: string) => Diagnostic | undefined;
  /** Returns `definition` with what is known only in a run: `-e`, `!age` values and Ansible's answers. @throws BadInput */
  readonly complete?: (
    definition: Pick<InventoryDefinition, 'hosts' | 'groups'>,
    decrypt: Decryptor,
    overrides: MapTree | undefined,
    lookupHosts?: readonly string[],
  ) => Promise<Pick<InventoryDefinition, 'hosts' | 'groups' | 'source'>>;
  /** Present if vars need facts. Returns the source with those vars of `hosts` evaluated. */
  readonly withFacts?: (hosts: readonly string[], gather: FactsGatherer) => Promise<InventorySource>;
  /** How the arguments of `-e` are read. */
  readonly commandLine?: CommandLineRules;
  /** Reports where the plays of an Ansible playbook get other vars or connection settings than konverge's roles. */
  readonly checkPlaybook?: (path: string) => void;
  /** Returns the vars that a host sets for its entries of `roleVars`. A value may have a problem, which only its role reports. */
  readonly listRoleVars?: (host: string, overrides: MapTree | undefined) => MapTree['entries'];
  /** Returns the vars of a role's schema that a host sets, evaluated with that role's defaults. */
  readonly readRoleVars?: (host: string, schema: ZodObject, overrides: MapTree | undefined) => MapTree;
  /** Returns the names in a host's entries of `roleVars`. */
  readonly listRoleVarNames?: (host: string) => readonly string[];
  /** The hosts in the order in which the inventory first names them. */
  readonly listedHosts?: readonly string[];
  /** Masks the vault values of all hosts and of `-e` in the output, including those that no schema has asked for. */
  readonly maskVaults?: (overrides?: MapTree) => void;
  /** Returns warnings about the inventory. */
  notes(loaded: LoadedVars): readonly LocatedNote[];
  /** Explains how to ignore a var that has the name of a konverge var but is meant for another tool. */
  ignoreHint(name: string): string;
  /** Returns a host's vars, which override group vars. Skips `skipFolder`, which konverge reads by its own rules. */
  hostVars(host: string, skipFolder?: string, overrides?: MapTree): MapTree;
}

/** The keywords of the Ansible play that gathers a host's facts, such as `become`. */
export type PlayKeywords = Readonly<Record<string, unknown>>;

/** Returns the facts of each host in a form that only Ansible reads, or why it has none. */
export type FactsGatherer = (
  plays: ReadonlyMap<string, PlayKeywords>,
) => Promise<ReadonlyMap<string, string | Diagnostic>>;

export interface CommandLineRules {
  readonly decryptVault: VaultDecryptor;
  /** Whether a schema has the var. */
  readonly isDeclared: (name: string) => boolean;
  /** Whether the var sets the address, login or become settings of hosts. */
  readonly isConnectionVar: (name: string) => boolean;
  /** Returns `own`, a part of `overrides`, with the values that it has for a host. Plain values give the same object. */
  readonly evaluate: (own: MapTree, host: string, overrides: MapTree | undefined) => MapTree;
}

export interface HostVarsReader {
  /** Whether the inventory sets this var for the host. It does not read the value, which may be encrypted or need facts. */
  defines(host: string, name: string): boolean;
  readonly listHosts: () => readonly string[];
  /** Returns a function from the name of a var to its unevaluated value, or undefined for an unknown host. */
  readonly find: (host: string) => ((name: string) => unknown) | undefined;
}

/** The vars of a ported role, and the hosts that run it. */
export interface RoleVarsEntry {
  readonly schema: ZodObject;
  /** A pattern of Ansible's groups and hosts, like `hosts` of a play. */
  readonly hosts: string;
}

export interface AnsibleRepository {
  readonly roleVars?: readonly RoleVarsEntry[];
  /** The directory in which Ansible is run. */
  readonly folder: string;
  /** The directory with the group_vars and host_vars that apply to every inventory. */
  readonly playbookFolder: string;
  /** The absolute paths of the playbooks whose plays supply vars. */
  readonly playbooks?: readonly string[];
  /** The Ansible groups that supply the hosts of each playbook group. */
  readonly mapping: ReadonlyMap<string, readonly string[]>;
}

/** A loaded inventory with validated vars. */
export interface Inventory<G extends string = string, V = unknown> {
  readonly hosts: readonly Host<V>[];
  readonly groups: ReadonlyMap<G, readonly string[]>;
  /** The directory of the inventory file. Files that belong to the inventory are stored there. */
  readonly folder: string;
}

/** An ordered set of hosts that a play runs on. */
export interface HostSet<V> {
  readonly hosts: readonly HostView<V>[];
  /** A set with only the first host. */
  readonly first: HostSet<V>;
  /** A set with every host except the first. */
  readonly rest: HostSet<V>;
}

/**
 * The loaded inventory with type-checked group names, as passed to a playbook. Leaving hosts are excluded from every
 * group and from `all`, and therefore from everything derived from them (backends, peers, /etc/hosts).
 */
export interface Cluster<G extends string, V> {
  /** Returns the union of the groups, in inventory order. In an Ansible repository, the order is that of a play. */
  readonly group: (...names: readonly [G, ...G[]]) => HostSet<V>;
  readonly all: HostSet<V>;
  /** The hosts with `state: 'leaving'`. */
  readonly leaving: HostSet<V>;
  /** Whether `--limit` selects the host, for a step that acts on behalf of other hosts. Absent without `--limit`. */
  readonly isSelected?: (host: string) => boolean;
  /** The directory of the inventory file. */
  readonly folder: string;
}

/** A `Cluster` whose groups also have the vars of their own schemas. `M` maps group names to those vars. */
export interface TypedCluster<G extends string, V, M> extends Omit<Cluster<G, V>, 'group'> {
  /** Returns the union of the groups, in inventory order. Its hosts have the vars that all these groups have. */
  readonly group: <Name extends G>(...names: readonly [Name, ...Name[]]) => HostSet<V & VarsOfGroup<M, Name>>;
}

type VarsOfGroup<M, Name> = Name extends keyof M ? M[Name] : unknown;
