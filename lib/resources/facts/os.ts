import { refused } from '../../core/errors.ts';
import { memoize } from '../../core/memoize.ts';
import type { Facts, OsFamily } from './facts.ts';
import { resolveGetters } from './unavailable.ts';

/**
 * The supported systems and their release ranges, by os-release(5) ID or family. The oldest release is the first with
 * `systemctl --timestamp` (systemd 247), haproxy 2.2 and chrony 4.
 */
const systems: ReadonlyMap<
  string,
  { readonly name: string; readonly releases: readonly [oldest: string, newest?: string] }
> = new Map([
  ['rhel', { name: 'Rocky Linux, AlmaLinux or RHEL', releases: ['9'] }],
  ['debian', { name: 'Debian', releases: ['11', '13'] }],
  ['ubuntu', { name: 'Ubuntu', releases: ['22.04', '26.04'] }],
]);

const releaseRanges = [...systems.values()].map(({ name, releases }) => `${name} ${releases.join(' to ')}`);
const supportedSystemsFix = `use ${releaseRanges.slice(0, -1).join(', ')}, or ${releaseRanges.at(-1)}`;

/** Returns the oldest supported major release of this system, or of its family. */
export const oldestSupportedRelease = ({ id, family }: Pick<Facts['os'], 'id' | 'family'>): number =>
  // Every family has an entry in the table.
  Number.parseInt(String((systems.get(id) ?? systems.get(family))?.releases[0]), 10);

/** Most hosts have the same file. */
const parseOsReleaseOnce = memoize(parseOsRelease);

/** Identifies the system from os-release(5). */
export function detectOs(text: string): Facts['os'] {
  const values = parseOsReleaseOnce(text);
  const id = values.get('ID') ?? 'linux';
  const name = values.get('PRETTY_NAME') ?? id;
  const family = detectFamily([id, ...(values.get('ID_LIKE') ?? '').split(' ')]);
  const version = values.get('VERSION_ID') ?? '';
  return resolveGetters({
    get family() {
      if (family === undefined) throw unsupportedSystem(`${name} is not in the RHEL or Debian family`);
      return family;
    },
    id,
    version,
    get major() {
      if (!/^\d/.test(version)) throw unsupportedSystem(`${name} has no release number`);
      return Number.parseInt(version, 10);
    },
    codename: values.get('VERSION_CODENAME'),
  });
}

/** Parses assignments as a shell would, removing quotes, backslashes and comments, including trailing ones. */
export function parseOsRelease(text: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const line of text.split('\n')) {
    const [, name, raw] = /^([A-Z][A-Z0-9_]*)=(.*)$/.exec(line.trim()) ?? [];
    if (name !== undefined && raw !== undefined) values.set(name, unquote(raw));
  }
  return values;
}

function unquote(raw: string): string {
  const [, double, single] = /^"((?:[^"\\]|\\.)*)"|^'([^']*)'/.exec(raw) ?? [];
  if (single !== undefined) return single;
  const [bare = ''] = raw.split(/\s#/, 1);
  return (double ?? bare.trimEnd()).replace(/\\(.)/g, '$1');
}

function detectFamily(ids: readonly string[]): OsFamily | undefined {
  if (['rhel', 'centos', 'fedora', 'rocky', 'almalinux'].some((id) => ids.includes(id))) return 'rhel';
  return ['debian', 'ubuntu'].some((id) => ids.includes(id)) ? 'debian' : undefined;
}

const unsupportedSystem = (reason: string): Error =>
  refused(`unsupported operating system: ${reason}`, {
    fix: `${supportedSystemsFix}; in your own role, test facts.os.id before you read family or major`,
  });
