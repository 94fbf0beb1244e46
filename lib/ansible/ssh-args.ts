import type { SshSettings } from '../inventory/types.ts';
import { splitWords } from './python-syntax.ts';
import { flagsOf, type SshFlag } from './ssh-flags.ts';

export interface SshArgs {
  readonly ssh: SshSettings;
  /** understood, but not needed here or done in another way */
  readonly ignored: readonly string[];
  /** would change how the host is reached */
  readonly refused: readonly string[];
  /** would let a changed host key pass: new ones do, and are remembered */
  readonly lax: readonly string[];
}

/** What `ansible_ssh_common_args` and its like ask of ssh(1), as far as it is about how to reach a host. */
export function parseSshArgs(text: string): SshArgs {
  const words = splitWords(text);
  return words === undefined ? { ...nothing, refused: [text] } : join(flagsOf(words).map(readFlag));
}

const nothing: SshArgs = { ssh: {}, ignored: [], refused: [], lax: [] };

const join = (parts: readonly Partial<SshArgs>[]): SshArgs => ({
  ssh: parts.map(({ ssh = {} }) => ssh).reduce(firstWins, {}),
  ignored: parts.flatMap(({ ignored = [] }) => ignored),
  refused: parts.flatMap(({ refused = [] }) => refused),
  lax: parts.flatMap(({ lax = [] }) => lax),
});

/** What the second adds to the first, as ssh(1) has it. A way over bastions belongs to one of the two as a whole. */
export function firstWins(first: SshSettings, { jump, bastion, ...second }: SshSettings): SshSettings {
  const isOther = first.jump !== undefined || jump === undefined;
  const way = isOther ? {} : { jump, ...(bastion === undefined ? {} : { bastion }) };
  return { ...second, ...way, ...first };
}

function readFlag({ letter, value }: SshFlag): Partial<SshArgs> {
  const written = letter === '' ? value : `-${letter}${value === '' ? '' : ` ${value}`}`;
  if (letter === 'J') return { ssh: { jump: value } };
  if (letter === 'l') return { ssh: { user: value } };
  if (letter === 'p') return { ssh: { port: Number(value) } };
  if (letter === 'i') return { ssh: { identity: value } };
  if (letter === 'o') return readOption(value, written);
  const isHarmless = /^[46AaCKkqTtvXxYyn]$/.test(letter) || written === '-F /dev/null';
  return isHarmless ? { ignored: [written] } : { refused: [written] };
}

/** Matters of speed and of waiting, which are the engine's own. */
const harmless =
  /^(control(master|persist|path)|serveralive\w+|tcpkeepalive|connecttimeout|connectionattempts|compression|loglevel|forwardagent|preferredauthentications|\w*authentication|identitiesonly|addkeystoagent|batchmode|checkhostip)$/;

function readOption(text: string, written: string): Partial<SshArgs> {
  const [, key = '', value = ''] = /^\s*(\w+)\s*[=\s]\s*(.*)$/s.exec(text) ?? [];
  const name = key.toLowerCase();
  if (name === 'proxyjump') return { ssh: { jump: value } };
  if (name === 'proxycommand') return parseProxyCommand(value) ?? { refused: [withoutPassword(written)] };
  if (name === 'user') return { ssh: { user: value } };
  if (name === 'port') return { ssh: { port: Number(value) } };
  if (name === 'identityfile') return { ssh: { identity: value } };
  if (name === 'userknownhostsfile') return isNullKnownHosts(value) ? { lax: [text] } : { ssh: { knownHosts: value } };
  if (name === 'stricthostkeychecking') {
    const isLax = /^(no|off)$/.test(value);
    return { ssh: { hostKeys: isLax || value === 'accept-new' ? 'accept-new' : 'yes' }, lax: isLax ? [text] : [] };
  }
  return harmless.test(name) ? { ignored: [written] } : { refused: [written] };
}

/** A known_hosts that forgets takes every key for a new one. */
export const isNullKnownHosts = (file: string): boolean => file === '/dev/null' || file === 'none';

/**
 * The bastions of a ProxyCommand: `ssh -W %h:%p user@bastion` with whatever flags, as was written before there was ProxyJump,
 * and `none`. undefined = it is another program, or does more.
 */
export function parseProxyCommand(command: string): Partial<SshArgs> | undefined {
  if (command.trim() === 'none') return { ssh: { jump: 'none' } };
  const [program = '', ...words] = (splitWords(command) ?? []).filter((word, i) => i > 0 || word !== 'exec');
  const flags = flagsOf(words);
  const [bastion, ...more] = flags.filter(({ letter }) => letter === '');
  const forwards = flags.some(({ letter, value }) => letter === 'W' && /^(%h|\[%h\]):%p$/.test(value));
  if (!/(^|\/)ssh$/.test(program) || bastion === undefined || more.length > 0 || !forwards) return undefined;
  const { ssh, refused, lax } = join(flags.filter(({ letter }) => !/^W?$/.test(letter)).map(readFlag));
  if (refused.length > 0) return undefined;
  const { jump, user, port, bastion: _before, ...own } = ssh;
  const name = user === undefined ? bastion.value : `${user}@${bastion.value.replace(/^.*@/, '')}`;
  const last = `${name}${port === undefined ? '' : `:${port}`}`;
  const jumps = [jump, last].filter((each) => each !== undefined && each !== 'none').join(',');
  return { ssh: { jump: jumps, ...(Object.keys(own).length === 0 ? {} : { bastion: own }) }, lax };
}

const withoutPassword = (text: string): string => text.replace(/\bsshpass\s.*?(?=\sssh\b|$)/s, 'sshpass …');
