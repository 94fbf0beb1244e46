import { statSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import type { FlagSpecs, ParsedArguments } from '../../lib/cli/arguments.ts';
import { badInput } from '../../lib/core/errors.ts';
import { omitUndefined } from '../../lib/core/objects.ts';
import type { SshSettings } from '../../lib/inventory/types.ts';

const single = <const Name extends string>(name: Name, placeholder: string, example: string, about: string) =>
  ({ type: 'string', once: true, placeholder, example: `--${name} ${example}`, about }) as const;

const hostList = (name: string, about: string) =>
  ({
    type: 'string',
    multiple: true,
    placeholder: 'HOSTS',
    example: `--${name} 10.0.0.1,10.0.0.2,10.0.0.3`,
    about,
  }) as const;

/** The flags of `konverge init` that describe a cluster. */
export const clusterFlags = {
  'control-plane': hostList('control-plane', 'the control-plane nodes: one, three or five'),
  workers: hostList('workers', 'the workers (default: control-plane nodes run pods)'),
  from: single('from', 'HOST', '10.0.0.1', 'read the running cluster of this control-plane node'),
  'ask-become-pass': { type: 'boolean', about: 'ask for the sudo password, for --from' },
  user: single('user', 'NAME', 'admin', 'SSH user (default: from ~/.ssh/config, or root)'),
  identity: single('identity', 'FILE', '~/.ssh/id_ed25519', 'SSH private key'),
  'ssh-port': single('ssh-port', 'PORT', '2222', 'SSH port'),
  jump: single('jump', 'HOST', 'admin@bastion.example.com', 'SSH bastion, as [USER@]HOST[:PORT]'),
  'known-hosts': single('known-hosts', 'FILE', '~/.ssh/cluster_hosts', 'SSH host keys (default: as for ssh)'),
  'accept-new-host-keys': { type: 'boolean', about: 'record unknown host keys instead of rejecting them' },
  vip: single('vip', 'ADDRESS', '10.0.0.100', 'virtual IP for the API (default: none is needed)'),
  'load-balancer': single(
    'load-balancer',
    'HOST',
    'api.example.com:6443',
    'your load balancer for the API, as HOST[:PORT]',
  ),
  kubernetes: single('kubernetes', 'VERSION', '1.34', 'Kubernetes version, such as 1.34 or 1.34.3'),
  name: single('name', 'NAME', 'production', 'name of the cluster in kubeconfigs'),
  'pod-subnet': single('pod-subnet', 'CIDR', '172.20.0.0/16', 'network for pods'),
  'service-subnet': single('service-subnet', 'CIDR', '172.21.0.0/16', 'network for Services'),
} as const satisfies FlagSpecs;

export type ClusterFlags = ParsedArguments<typeof clusterFlags>['values'];

/** @throws BadInput */
export function readSshSettings(flags: ClusterFlags): SshSettings {
  const { user, jump, identity, 'ssh-port': port, 'known-hosts': knownHosts } = flags;
  if (user !== undefined && !/^\w[\w.@\\$-]*$/.test(user))
    throw badInput(`--user '${user}' is not a user name`, { fix: `use, for example, ${clusterFlags.user.example}` });
  if (jump !== undefined && !/^[\w[][\w.@:,[\]-]*$/.test(jump))
    throw badInput(`--jump '${jump}' is not a bastion`, { fix: `use, for example, ${clusterFlags.jump.example}` });
  return omitUndefined({
    user,
    port: port === undefined ? undefined : parsePort('--ssh-port', port),
    identity: identity === undefined ? undefined : locateFile('--identity', identity, 'your private key'),
    knownHosts: knownHosts === undefined ? undefined : locateFile('--known-hosts', knownHosts, 'a known_hosts file'),
    jump,
    hostKeys: flags['accept-new-host-keys'] === true ? ('accept-new' as const) : undefined,
  });
}

function parsePort(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw badInput(`${flag}: '${text}' is not a port`, { fix: 'use a number from 1 to 65535' });
}

/** Returns a path that does not depend on the working directory, and if possible not on the user's name. */
function locateFile(flag: string, path: string, what: string): string {
  const home = homedir();
  const file = resolve(path.replace(/^~(?=\/)/, () => home));
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true)
    throw badInput(`${flag}: ${file} is not a file`, { fix: `pass the path of ${what}` });
  // As in ssh_config, % starts a token.
  return (file.startsWith(`${home}/`) ? `~${file.slice(home.length)}` : file).replaceAll('%', '%%');
}

/** Returns the var `cluster`, with only what the flags set. @throws BadInput */
export function readClusterVars(flags: ClusterFlags): Readonly<Record<string, unknown>> {
  return omitUndefined({
    name: flags.name,
    podSubnet: flags['pod-subnet'],
    serviceSubnet: flags['service-subnet'],
    endpoint: readEndpoint(flags),
  });
}

function readEndpoint({ vip, 'load-balancer': balancer }: ClusterFlags): object | undefined {
  if (balancer === undefined) return vip === undefined ? undefined : { vip };
  if (vip !== undefined)
    throw badInput('--vip and --load-balancer are two ways to reach the API', { fix: 'use one of them, or neither' });
  const [, host, port] = /^([^:/]+)(?::([^:/]*))?$/.exec(balancer) ?? [];
  if (host === undefined) {
    const fix = `use, for example, ${clusterFlags['load-balancer'].example}`;
    throw badInput(`--load-balancer '${balancer}' is not HOST or HOST:PORT`, { fix });
  }
  return port === undefined ? { host } : { host, port: parsePort('--load-balancer', port) };
}
