import { readdirSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { badInput } from '../../core/errors.ts';
import { localUserName } from '../../core/local-user.ts';
import { memoize } from '../../core/memoize.ts';
import { tryReadFile } from '../../core/paths.ts';
import { wholeRunState } from '../../core/run.ts';
import type { SshSettings } from '../../inventory/types.ts';
import { runProgram } from '../local-program.ts';

/** The values of each keyword in the output of `ssh -G`. */
export type SshConfig = ReadonlyMap<string, readonly string[]>;

/** What ssh is asked about: a host name, the inventory's settings for it, and the ssh_config file. */
export interface SshDestination {
  readonly name: string;
  readonly settings: SshSettings;
  readonly configFile: string;
}

export const defaultConfigFile = fileURLToPath(new URL('ssh_config', import.meta.url));
const defaultUserConfigFile = fileURLToPath(new URL('ssh_config-default-user', import.meta.url));

export const getSetting = (config: SshConfig, key: string): string | undefined => config.get(key)?.[0];

/**
 * Returns ssh's settings for a destination. The user defaults to root instead of the local user.
 * @throws KonvergeError BadInput if ssh rejects its configuration or the settings
 */
export async function readSshConfig(destination: SshDestination, localUser?: string): Promise<SshConfig> {
  const { settings, configFile } = destination;
  const config = await querySharedConfig(destination);
  const user = getSetting(config, 'user');
  if (settings.user !== undefined || user === 'root' || user !== (localUser ?? localUserName())) return config;
  // ssh prints the local user both if it is configured and if none is.
  if (configFile === defaultConfigFile) {
    const withDefault = await querySharedConfig({ ...destination, configFile: defaultUserConfigFile });
    if (getSetting(withDefault, 'user') === user) return config;
  }
  return querySharedConfig({ ...destination, settings: { ...settings, user: 'root' } });
}

const getAnswers = wholeRunState(
  () => new Map<string, { readonly name: string; readonly config: Promise<SshConfig> }>(),
);

/** Starting ssh costs the controller as much as a login, so hosts with the same settings share one answer. */
async function querySharedConfig(destination: SshDestination): Promise<SshConfig> {
  const { name, settings, configFile } = destination;
  const { port, ...others } = settings;
  const hasTokens = buildSshArguments(destination).some((argument) => argument.includes('%'));
  const hostClass = hasTokens || settings.options !== undefined ? undefined : classifyHost(name, configFile);
  const key = JSON.stringify([
    homedir(),
    hostClass === undefined ? [name, port] : [hostClass, port === undefined, 'shared'],
    buildSshArguments({ ...destination, settings: others }),
  ]);
  const answers = getAnswers();
  const answer = answers.getOrInsertComputed(key, () => ({ name, config: queryConfig(destination) }));
  answer.config.catch(() => answers.delete(key));
  const config = new Map(await answer.config);
  if (getSetting(config, 'hostname') === answer.name) config.set('hostname', [name]);
  return port === undefined ? config : config.set('port', [String(port)]);
}

/** Runs `ssh -G`. @throws KonvergeError BadInput */
export async function queryConfig(destination: SshDestination): Promise<SshConfig> {
  const argv = ['ssh', '-G', '-T', ...buildSshArguments(destination), '--', destination.name];
  const { code, stdout, stderr } = await runProgram(argv);
  if (code === 0) return parseSettings(stdout);
  const missing = code === 127;
  throw badInput(missing ? 'ssh is not installed on the controller' : `ssh rejected the settings for ${argv.at(-1)}`, {
    ran: argv.join(' '),
    said: stderr.trim(),
    fix: missing ? 'install openssh-client' : 'correct ssh_config(5) or the ssh settings in the inventory',
  });
}

/** Converts the inventory's settings to arguments of ssh(1), where they take precedence over ssh_config. */
export function buildSshArguments({ settings, configFile }: SshDestination): readonly string[] {
  const { port, user, identity, jump, options = [] } = settings;
  return [
    '-F',
    configFile,
    ...(port === undefined ? [] : ['-p', String(port)]),
    ...(user === undefined ? [] : ['-l', user]),
    ...(identity === undefined ? [] : ['-i', identity]),
    // `-J none` would leave a ProxyCommand of ssh_config in force.
    ...(jump === undefined ? [] : jump === 'none' ? ['-o', 'ProxyCommand=none'] : ['-J', jump]),
    ...options.flatMap((option) => ['-o', option]),
  ];
}

/** Parses the `keyword value` lines of `ssh -G`. A keyword may repeat. */
export function parseSettings(text: string): SshConfig {
  const settings = new Map<string, string[]>();
  for (const line of text.split('\n')) {
    const space = line.indexOf(' ');
    if (space < 0) continue;
    const key = line.slice(0, space).toLowerCase();
    settings.set(key, [...(settings.get(key) ?? []), line.slice(space + 1)]);
  }
  return settings;
}

interface Directive {
  /** In lower case. */
  readonly keyword: string;
  readonly value: string;
  /** The `Host` and `Match` lines that it depends on: that of its own block, and those around the Includes of its file. */
  readonly blocks: readonly Directive[];
}

/** What ssh_config tells hosts apart by. */
interface Selectors {
  /** False if the settings may depend on more than the `Host` patterns that match. */
  readonly isStatic: boolean;
  readonly patterns: readonly RegExp[];
  readonly hostNames: ReadonlySet<string>;
}

/**
 * Returns a key that is equal for hosts to which ssh_config gives the same settings, so that one `ssh -G` serves them
 * all. Returns undefined if only ssh can tell.
 */
export function classifyHost(name: string, configFile: string): string | undefined {
  const { isStatic, patterns, hostNames } = loadSelectors(configFile);
  // ssh rewrites other names: it converts them to lower case and normalises addresses.
  const isCanonical = isIPv4(name) || /^[a-z][a-z0-9._-]*$/.test(name);
  if (!isStatic || !isCanonical || hostNames.has(name)) return undefined;
  return patterns.flatMap((pattern, i) => (pattern.test(name) ? [i] : [])).join();
}

const getSelectorLoader = wholeRunState(() => memoize(readSelectors, (file) => `${homedir()}\0${file}`));
const loadSelectors = (file: string): Selectors => getSelectorLoader()(file);

function readSelectors(file: string): Selectors {
  const directives = readDirectives(file);
  const words = (wanted: string): readonly string[] =>
    directives.flatMap(({ keyword, value }) => (keyword === wanted ? splitValue(value) : []));
  const patterns = words('host').flatMap((pattern) => [pattern, pattern.toLowerCase()]);
  return {
    isStatic: directives.every(isStaticDirective),
    patterns: [...new Set(patterns)].map((pattern) => wildcardToRegExp(pattern.replace(/^!/, ''))),
    hostNames: new Set(words('hostname').map((name) => name.toLowerCase())),
  };
}

/** `ssh -G` prints the tokens of these keywords unexpanded. ControlPath is resolved separately where it is needed. */
const keywordsWithTokens: ReadonlySet<string> = new Set(['identityfile', 'proxycommand', 'controlpath']);

function isStaticDirective({ keyword, value }: Directive): boolean {
  if (keyword === 'match') return /^(final\s+)?all$/i.test(value);
  if (keyword === 'host') return /^[\w\s.*?!:"/%-]+$/.test(value);
  if (['', 'include', 'canonicalizehostname'].includes(keyword)) return false;
  return !value.includes('%') || keywordsWithTokens.has(keyword);
}

/** ssh's limit for nested Includes. */
const maxDepth = 16;

/** Returns the directives of a file and of those that it includes. An Include that cannot be followed here remains. */
function readDirectives(file: string, depth = 0, outerBlocks: readonly Directive[] = []): readonly Directive[] {
  const lines = (tryReadFile(file)?.toString('utf8') ?? '').split('\n').map((line) => line.trim());
  let blocks = outerBlocks;
  return lines.flatMap((line) => {
    if (line === '' || line.startsWith('#')) return [];
    const directive = parseDirective(line, blocks);
    const { keyword, value } = directive;
    if (keyword === 'host' || keyword === 'match') blocks = [...outerBlocks, directive];
    const isPlainInclude = keyword === 'include' && value.split(/\s+/).every(isPlainPath);
    if (!isPlainInclude || depth === maxDepth) return [directive];
    return splitValue(value)
      .flatMap(expandInclude)
      .flatMap((included) => readDirectives(included, depth + 1, blocks));
  });
}

function parseDirective(line: string, blocks: readonly Directive[]): Directive {
  const [, name = '', value = ''] = /^(\w+)[\s=]+(.*)$/.exec(line) ?? [];
  return { keyword: name.toLowerCase(), value, blocks };
}

/**
 * Returns the value of a keyword that `ssh -G` does not print, from the inventory's options or ssh_config. It skips
 * `Match` blocks with a condition, which only ssh can evaluate.
 */
export function findUnprintedSetting({ name, settings, configFile }: SshDestination, key: string): string | undefined {
  const options = (settings.options ?? []).map((option) => parseDirective(option.trim(), []));
  const first = [...options, ...readDirectives(configFile)].find(
    ({ keyword, blocks }) => keyword === key && blocks.every((block) => appliesTo(block, name)),
  );
  return first === undefined ? undefined : splitValue(first.value)[0];
}

function appliesTo(block: Directive, name: string): boolean {
  if (block.keyword === 'match') return isStaticDirective(block);
  const patterns = splitValue(block.value.replace(/\s#.*/, ''));
  const matching = patterns.filter((pattern) => wildcardToRegExp(pattern.replace(/^!/, '')).test(name));
  return matching.length > 0 && !matching.some((pattern) => pattern.startsWith('!'));
}

/** Matches a path without quotes or tokens, and with wildcards only in its last part. */
const isPlainPath = (path: string): boolean =>
  /^(?:~|~\/[\w./-]*|[\w./-]*)$/.test(dirname(path)) && /^[\w.*?-]+$/.test(basename(path));

function expandInclude(path: string): readonly string[] {
  const absolute = resolve(
    homedir(),
    '.ssh',
    path.replace(/^~(?=\/)/, () => homedir()),
  );
  const pattern = wildcardToRegExp(basename(absolute));
  try {
    return readdirSync(dirname(absolute)).flatMap((name) => (pattern.test(name) ? join(dirname(absolute), name) : []));
  } catch {
    return [];
  }
}

const splitValue = (value: string): readonly string[] => value.replaceAll('"', '').split(/\s+/);

function wildcardToRegExp(pattern: string): RegExp {
  const escaped = pattern.replaceAll(/[^\w*?]/g, '\\$&');
  return new RegExp(`^${escaped.replaceAll(/\*+/g, '.*').replaceAll('?', '.')}$`);
}
