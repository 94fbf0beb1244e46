import { secret } from '../core/secret.ts';
import type { LocatedNote, LocatedProblem } from '../inventory/problems.ts';
import type { Origin, VarTree } from '../inventory/tree.ts';
import type { BecomeSettings, HostEntry, SshSettings } from '../inventory/types.ts';
import { note, tell, type Vars } from './parsed-inventory.ts';
import { firstWins, parseSshArgs } from './ssh-args.ts';
import { unreadable } from './unreadable.ts';

/** The vars of Ansible that are understood; the first name of a line counts, the others are older ones of the same. */
const names = {
  host: ['ansible_host', 'ansible_ssh_host'],
  port: ['ansible_port', 'ansible_ssh_port'],
  user: ['ansible_user', 'ansible_ssh_user'],
  password: ['ansible_password', 'ansible_ssh_pass', 'ansible_ssh_password'],
  identity: ['ansible_ssh_private_key_file', 'ansible_private_key_file'],
  connection: ['ansible_connection'],
  become: ['ansible_become'],
  becomeMethod: ['ansible_become_method'],
  becomeUser: ['ansible_become_user'],
  becomePassword: ['ansible_become_password', 'ansible_become_pass', 'ansible_sudo_pass'],
  sshArgs: ['ansible_ssh_args'],
  commonArgs: ['ansible_ssh_common_args'],
  extraArgs: ['ansible_ssh_extra_args'],
  hostKeys: ['ansible_host_key_checking', 'ansible_ssh_host_key_checking'],
  /** the address inside the cluster's network, as Kubespray calls it */
  ip: ['ip'],
} as const;

/** Every var that says how a host is reached. */
export const reachNames: ReadonlySet<string> = new Set([...Object.values(names).flat(), 'ansible_group_priority']);

interface Said {
  readonly text: string;
  readonly origin: Origin;
  readonly name: string;
}

interface Asked {
  readonly host: string;
  readonly notes: LocatedNote[];
  readonly problems: LocatedProblem[];
  /** undefined = nobody wrote it, or it cannot be read, which is told */
  readonly said: (what: keyof typeof names) => Said | undefined;
}

/** How a host is reached and who one becomes there, from the vars it has by Ansible's precedence. */
export function reachOf(host: string, vars: Vars, notes: LocatedNote[], problems: LocatedProblem[]): HostEntry {
  const asked: Asked = { host, notes, problems, said: (what) => readText(names[what], vars, problems, host) };
  const sshHost = asked.said('host')?.text;
  const address = asked.said('ip')?.text ?? sshHost ?? host;
  const ssh = sshOf(asked);
  const own: SshSettings = sshHost === undefined || sshHost === address ? ssh : { ...ssh, host: sshHost };
  const become = becomeOf(asked);
  return {
    address,
    ...(Object.keys(own).length === 0 ? {} : { ssh: own }),
    ...(become === undefined ? {} : { become }),
    ...(isLocal(asked) ? { local: true } : {}),
  };
}

function readText(of: readonly string[], vars: Vars, problems: LocatedProblem[], host: string): Said | undefined {
  const name = of.find((each) => vars.has(each));
  const tree: VarTree | undefined = name === undefined ? undefined : vars.get(name);
  if (name === undefined || tree === undefined) return undefined;
  const wrong = unreadable(tree);
  if (wrong !== undefined) problems.push({ ...wrong, path: [name], host });
  if (wrong !== undefined || tree.kind !== 'leaf') return undefined;
  const { value, source, origin } = tree;
  const isText = typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
  return isText ? { text: source ?? String(value), origin, name } : undefined;
}

function sshOf(asked: Asked): SshSettings {
  const { said, problems } = asked;
  const port = said('port');
  const user = said('user')?.text;
  const password = said('password')?.text;
  const identity = said('identity')?.text;
  if (port !== undefined && !/^\d+$/.test(port.text)) {
    tell(problems, port.origin, `'${port.text}' is no port`, 'write a number', [port.name]);
  }
  const checking = said('hostKeys');
  const own: SshSettings = {
    ...(checking === undefined || isTrue(checking.text) ? {} : { hostKeys: 'accept-new' }),
    ...(port === undefined ? {} : { port: Number(port.text) }),
    ...(user === undefined ? {} : { user }),
    ...(password === undefined ? {} : { password: secret(password) }),
  };
  // In the order in which Ansible writes them behind `ssh`.
  const line = [argsOf('sshArgs', asked), own, argsOf('commonArgs', asked), argsOf('extraArgs', asked)];
  return { ...line.reduce(firstWins), ...(identity === undefined ? {} : { identity }) };
}

function argsOf(what: keyof typeof names, { said, notes, problems }: Asked): SshSettings {
  const args = said(what);
  if (args === undefined) return {};
  const { ssh, refused, ignored, lax } = parseSshArgs(args.text);
  const fix = 'put it into ~/.ssh/config, which is honoured, or use ProxyJump';
  const tellOf = (message: string): void => note(notes, args.origin, message, undefined, [args.name]);
  for (const each of refused) tell(problems, args.origin, `'${each}' is not understood here`, fix, [args.name]);
  if (ignored.length > 0) tellOf(`not needed, ignored: ${ignored.join(' ')}`);
  if (lax.length > 0) {
    tellOf(`new host keys are accepted and remembered, a changed one is refused all the same: ${lax.join(' ')}`);
  }
  return ssh;
}

function becomeOf({ said, problems }: Asked): BecomeSettings | undefined {
  const wanted = said('become');
  const method = said('becomeMethod');
  const user = said('becomeUser');
  const password = said('becomePassword')?.text;
  if (method !== undefined && method.text !== 'sudo') {
    tell(problems, method.origin, `'${method.text}' is no way to become root here`, 'sudo is the only one', [
      method.name,
    ]);
  }
  if (user !== undefined && user.text !== 'root') {
    tell(problems, user.origin, `'${user.text}': every role works as root`, 'remove the line', [user.name]);
  }
  if (wanted !== undefined && !isTrue(wanted.text)) return { method: 'none' };
  if (wanted === undefined && password === undefined) return undefined;
  return {
    method: wanted === undefined ? 'auto' : 'sudo',
    ...(password === undefined ? {} : { password: secret(password) }),
  };
}

function isLocal({ said, problems }: Asked): boolean {
  const connection = said('connection');
  if (connection === undefined || /^(ssh|smart|paramiko(_ssh)?|ansible\.builtin\.ssh)$/.test(connection.text))
    return false;
  if (connection.text === 'local' || connection.text === 'ansible.builtin.local') return true;
  const fix = 'ssh and local are the ways there are';
  tell(problems, connection.origin, `'${connection.text}' is not understood here`, fix, [connection.name]);
  return false;
}

/** What YAML 1.1 and Ansible take for true. */
const isTrue = (text: string): boolean => /^(true|yes|on|y|t|1|1\.0)$/i.test(text);
