import type { ZodType } from 'zod';
import type { OptionalFix } from '../compat/mend.ts';
import type { Secret } from '../core/secret.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedNote } from './problems.ts';
import type { MapTree, VarPath } from './tree.ts';

/** How a host is reached, where it differs from ssh_config(5) and the defaults. */
export interface SshSettings {
  /** name or address to connect to; default: the host's `address` */
  readonly host?: string;
  readonly port?: number;
  /** default: ssh_config's, else root */
  readonly user?: string;
  readonly password?: Secret<string>;
  /** private key file */
  readonly identity?: string;
  /** of the private key; without it the agent is asked, and then the operator */
  readonly passphrase?: Secret<string>;
  /** ProxyJump: `user@bastion:port` or a Host of ssh_config */
  readonly jump?: string;
  /** of the bastions, where it differs from the host's own */
  readonly bastion?: Pick<SshSettings, 'identity' | 'passphrase' | 'knownHosts' | 'hostKeys'>;
  /** file of known host keys; default: ssh_config's UserKnownHostsFile. /dev/null, which forgets, is not taken for one */
  readonly knownHosts?: string;
  /** `yes`: unknown keys are refused; `accept-new`: they are recorded. A changed key is always refused. Default yes. */
  readonly hostKeys?: 'yes' | 'accept-new';
}

export interface BecomeSettings {
  /** `auto`: nothing when already root, else sudo */
  readonly method: 'auto' | 'none' | 'sudo';
  readonly password?: Secret<string>;
}

/** What hosts.ts says of one host. */
export interface HostEntry {
  /** the address of the host inside the cluster's network: InternalIP, etcd peer, haproxy backend */
  readonly address: string;
  readonly ssh?: SshSettings;
  readonly become?: BecomeSettings;
  /** the machine that konverge runs on: no SSH */
  readonly local?: boolean;
  /** `leaving`: still named, and no part of the cluster any more; see `Cluster.leaving` */
  readonly state?: HostState;
  /** of a slow machine: everything is given so many times the time that it has elsewhere. A whole number; default 1 */
  readonly timeoutMultiplier?: number;
  /** wins over every group's vars; checked by the same schema */
  readonly vars?: Readonly<Record<string, unknown>>;
}

/** Without one a host is there to stay. */
export type HostState = 'leaving';

/** One host as roles and playbooks see it. */
export interface HostView<V = unknown> {
  readonly name: string;
  readonly address: string;
  readonly groups: readonly string[];
  readonly state?: HostState;
  readonly timeoutMultiplier?: number;
  readonly vars: V;
}

/** One host as the engine sees it. */
export interface Host<V = unknown> extends HostView<V> {
  readonly ssh: SshSettings;
  readonly become: BecomeSettings;
  readonly local: boolean;
}

/** Where vars come from; read only when the inventory is loaded, so that importing hosts.ts touches nothing. */
export interface VarsSource<V> {
  /** folder of `all.yaml` and one file a group, relative to the inventory file */
  readonly folder: string;
  readonly schema: ZodType<V>;
  /** cross-checks over all hosts, after the schema: CIDR overlaps, priorities … */
  check(hosts: readonly HostView<V>[]): readonly Problem[];
}

/** A problem with the place it can be mended at: `path` is the vars path, [] = the inventory itself. */
export interface Problem extends OptionalFix {
  readonly path: readonly (string | number)[];
  readonly message: string;
  readonly host?: string;
  /** `note`: worth telling the operator, but no reason to stop */
  readonly severity?: 'note';
}

/** What `defineInventory` returns and hosts.ts exports as `inventory`. */
export interface InventoryDefinition<G extends string = string, V = unknown> {
  readonly vars: VarsSource<V>;
  readonly hosts: Readonly<Record<string, HostEntry>>;
  readonly groups: Readonly<Record<G, readonly string[]>>;
  /** present when hosts and groups were read from a file that is not this definition's own */
  readonly source?: InventorySource;
}

/** The vars as they are now, whoever has said them. */
export interface LoadedVars {
  /** the folder that our own vars were read from */
  readonly folder: string;
  readonly valueAt: (host: string, path: VarPath) => unknown;
}

/** What another tool's inventory says besides hosts and groups. */
export interface InventorySource {
  readonly places: InventoryLocations;
  /** what is worth telling of it */
  notes(loaded: LoadedVars): readonly LocatedNote[];
  /** how a var of it gets out of the way that has the name of one of ours and is meant for somebody else */
  outOfTheWay(name: string): string;
  /** vars of a host that win over those of groups; files in the folder `without` are not read, as somebody else does */
  varsOf(host: string, without?: string): MapTree;
}

/** A loaded inventory: every var of every host is checked. */
export interface Inventory<G extends string = string, V = unknown> {
  readonly hosts: readonly Host<V>[];
  readonly groups: ReadonlyMap<G, readonly string[]>;
  /** where its file lies: what belongs to an inventory is kept beside it */
  readonly folder: string;
}

/** An ordered set of hosts that a play runs on. */
export interface HostSet<V> {
  readonly hosts: readonly HostView<V>[];
  /** the first host alone */
  readonly first: HostSet<V>;
  /** all but the first */
  readonly rest: HostSet<V>;
}

/**
 * What a playbook's builder is given: the loaded inventory, by names that the compiler knows. Hosts that are leaving are in
 * no group and not in `all`, so that whatever is made from these (backends, peers, /etc/hosts) does without them.
 */
export interface Cluster<G extends string, V> {
  /** the union, in inventory order */
  readonly group: (...names: readonly [G, ...G[]]) => HostSet<V>;
  readonly all: HostSet<V>;
  /** hosts with `state: 'leaving'` */
  readonly leaving: HostSet<V>;
  /** where the inventory lies */
  readonly folder: string;
}
