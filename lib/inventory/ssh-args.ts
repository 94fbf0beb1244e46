import { splitWords } from '../core/shell-words.ts';
import type { SshSettings } from './types.ts';

interface SshArgs {
  readonly ssh: SshSettings;
  /** Options that konverge does not need, or handles in another way. */
  readonly ignored: readonly string[];
  /** Unsupported options that would change how the host is reached. */
  readonly refused: readonly string[];
  /** Options that would accept a changed host key. konverge accepts and records only new keys. */
  readonly lax: readonly string[];
}

/** One ssh(1) flag with its value, if it takes one. A positional argument has an empty letter. */
interface SshFlag {
  readonly letter: string;
  readonly value: string;
}

/** Extracts connection settings from ssh(1) arguments such as `ansible_ssh_common_args`. */
export function parseSshArgs(text: string): SshArgs {
  const words = splitWords(text);
  return combine(words === undefined ? [{ refused: [text] }] : parseFlags(words).map(interpretFlag));
}

function combine(parts: readonly Partial<SshArgs>[]): SshArgs {
  const settings = parts.map(({ ssh = {} }) => ssh);
  const options = settings.flatMap((ssh) => ssh.options ?? []);
  // Only a ProxyCommand affects how the others merge. Merging every option would copy the list each time.
  const route = settings.find((ssh) => ssh.options?.some(isProxyCommand));
  const merged = settings.filter((ssh) => ssh.options === undefined || ssh === route).reduce(mergeSshSettings, {});
  const distinct = (key: 'ignored' | 'refused' | 'lax'): readonly string[] => [
    ...new Set(parts.flatMap((part) => part[key] ?? [])),
  ];
  return {
    ssh: { ...merged, ...(options.length === 0 ? {} : { options }) },
    ignored: distinct('ignored'),
    refused: distinct('refused'),
    lax: distinct('lax'),
  };
}

const isProxyCommand = (option: string): boolean => option.startsWith('ProxyCommand=');

/** Merges settings so that the first value wins, as in ssh(1). `jump` and `bastion` are taken as a pair. */
export function mergeSshSettings(first: SshSettings, { jump, bastion, ...second }: SshSettings): SshSettings {
  const options = [...(first.options ?? []), ...(second.options ?? [])];
  const merged = { ...second, ...first, ...(options.length === 0 ? {} : { options }) };
  const hasRoute = first.jump !== undefined || first.options?.some(isProxyCommand);
  if (hasRoute === true || jump === undefined) return merged;
  return { jump, ...(bastion === undefined ? {} : { bastion }), ...merged };
}

const flagsWithValue = 'BbcDEeFIiJLlmOoPpQRSWw';

/** Splits arguments as getopt(3) does: `-qW %h:%p` is `-q` and `-W`. */
function parseFlags(words: readonly string[]): readonly SshFlag[] {
  const flags: SshFlag[] = [];
  const rest = words.values();
  for (const word of rest) {
    if (!/^-./.test(word)) flags.push({ letter: '', value: word });
    for (let letters = word.startsWith('-') ? word.slice(1) : ''; letters !== ''; letters = letters.slice(1)) {
      const letter = letters.slice(0, 1);
      const takesValue = flagsWithValue.includes(letter);
      flags.push({ letter, value: takesValue ? letters.slice(1) || (rest.next().value ?? '') : '' });
      if (takesValue) break;
    }
  }
  return flags;
}

function interpretFlag({ letter, value }: SshFlag): Partial<SshArgs> {
  const flag = letter === '' ? value : `-${letter}${value === '' ? '' : ` ${value}`}`;
  if (letter === 'J') return { ssh: { jump: value } };
  if (letter === 'l') return { ssh: { user: value } };
  if (letter === 'p') return { ssh: { port: Number(value) } };
  if (letter === 'i') return { ssh: { identity: value } };
  if (letter === 'A' || letter === 'a') return { ssh: { forwardAgent: letter === 'A' } };
  if (letter === 'o') return interpretOption(value, flag);
  const isHarmless = /^[46CKkqTtvXxYyn]$/.test(letter) || flag === '-F /dev/null';
  return isHarmless ? { ignored: [flag] } : { refused: [flag] };
}

/** Options for multiplexing, timeouts and authentication methods, which konverge manages itself. */
const harmlessOptions =
  /^(control(master|persist|path)|serveralive\w+|tcpkeepalive|connecttimeout|connectionattempts|compression|loglevel|forwardagent|preferredauthentications|(password|pubkey|kbdinteractive|challengeresponse)authentication|addkeystoagent|batchmode|checkhostip)$/;

function interpretOption(text: string, flag: string): Partial<SshArgs> {
  const [, key = '', value = ''] = /^\s*(\w+)\s*[=\s]\s*(.*)$/s.exec(text) ?? [];
  const name = key.toLowerCase();
  if (name === 'proxyjump') return { ssh: { jump: value } };
  if (name === 'proxycommand') return parseProxyCommand(value) ?? keepProxyCommand(value, flag);
  if (name === 'user') return { ssh: { user: value } };
  if (name === 'port') return { ssh: { port: Number(value) } };
  if (name === 'identityfile') return { ssh: { identity: value } };
  if (name === 'forwardagent' && /^(yes|true|no|false)$/i.test(value))
    return { ssh: { forwardAgent: /^(yes|true)$/i.test(value) } };
  if (name === 'userknownhostsfile') return isNullKnownHosts(value) ? { lax: [text] } : { ssh: { knownHosts: value } };
  if (name === 'stricthostkeychecking') {
    const isLax = /^(no|off)$/.test(value);
    return { ssh: { hostKeys: isLax || value === 'accept-new' ? 'accept-new' : 'yes' }, lax: isLax ? [text] : [] };
  }
  if (harmlessOptions.test(name) || (name.endsWith('authentication') && value === 'no')) return { ignored: [flag] };
  return name === '' ? { refused: [flag] } : { ssh: { options: [`${key}=${value}`] } };
}

/** The command becomes an argument of ssh, which must not contain a password. */
const keepProxyCommand = (command: string, flag: string): Partial<SshArgs> =>
  /\bsshpass\s/.test(command) ? { refused: [redactSshpass(flag)] } : { ssh: { options: [`ProxyCommand=${command}`] } };

/** Tests for a known_hosts setting that records nothing, so that every key would look new. */
export const isNullKnownHosts = (file: string): boolean => file === '/dev/null' || file === 'none';

/**
 * Converts a ProxyCommand of the form `ssh [FLAGS] -W %h:%p user@bastion`, which predates ProxyJump, or `none` to jump
 * settings. Returns undefined for any other command.
 */
export function parseProxyCommand(command: string): Partial<SshArgs> | undefined {
  if (command.trim() === 'none') return { ssh: { jump: 'none' } };
  const [program = '', ...words] = (splitWords(command) ?? []).filter((word, i) => i > 0 || word !== 'exec');
  const flags = parseFlags(words);
  const [destination, ...extra] = flags.filter(({ letter }) => letter === '');
  const forwards = flags.some(({ letter, value }) => letter === 'W' && /^(%h|\[%h\]):%p$/.test(value));
  if (!/(^|\/)ssh$/.test(program) || destination === undefined || extra.length > 0 || !forwards) return undefined;
  const { ssh, refused, lax } = combine(flags.filter(({ letter }) => !/^W?$/.test(letter)).map(interpretFlag));
  const { jump, user, port, options = [], bastion: _earlierHops, forwardAgent: _unused, ...bastion } = ssh;
  // A bastion has no options of its own. Its key is offered first, so it does not need IdentitiesOnly.
  if (refused.length > 0 || options.some((option) => !/^identitiesonly=/i.test(option))) return undefined;
  const login = user === undefined ? destination.value : `${user}@${destination.value.replace(/^.*@/, '')}`;
  const hops = [jump, `${login}${port === undefined ? '' : `:${port}`}`].filter(
    (hop) => hop !== undefined && hop !== 'none',
  );
  return { ssh: { jump: hops.join(','), ...(Object.keys(bastion).length === 0 ? {} : { bastion }) }, lax };
}

const redactSshpass = (text: string): string => text.replace(/\bsshpass\s.*?(?=\sssh\b|$)/s, 'sshpass …');
