import { refused } from '../../core/errors.ts';
import type { Facts, OsFamily } from './facts.ts';

/**
 * The systems that are supported, by ID or family of os-release(5), each with its oldest release and its newest. The oldest is the
 * first with `systemctl --timestamp` (systemd 247), haproxy 2.2 and chrony 4.
 */
const systems: ReadonlyMap<
  string,
  { readonly name: string; readonly releases: readonly [oldest: string, newest?: string] }
> = new Map([
  ['rhel', { name: 'Rocky Linux, AlmaLinux or RHEL', releases: ['9'] }],
  ['debian', { name: 'Debian', releases: ['11', '13'] }],
  ['ubuntu', { name: 'Ubuntu', releases: ['22.04', '24.04'] }],
]);

const each = [...systems.values()].map(({ name, releases }) => `${name} ${releases.join(' to ')}`);
const supported = `take ${each.slice(0, -1).join(', ')}, or ${each.at(-1)}`;

/** The first number of the oldest release that will do, of this system or its family. */
export const oldestSupportedRelease = ({ id, family }: Pick<Facts['os'], 'id' | 'family'>): number =>
  // Each family is a system of the table itself.
  Number.parseInt(String((systems.get(id) ?? systems.get(family))?.releases[0]), 10);

/** What os-release(5) says, for the two families that are known here. @throws Refused on any other, and on one without a release */
export function detectOs(text: string): Facts['os'] {
  const values = parseOsRelease(text);
  const id = values.get('ID') ?? 'linux';
  const name = values.get('PRETTY_NAME') ?? id;
  const family = familyOf([id, ...(values.get('ID_LIKE') ?? '').split(' ')], name);
  const version = values.get('VERSION_ID') ?? '';
  // Debian testing and sid, rolling releases: what is tested today is another system tomorrow.
  if (!/^\d/.test(version))
    throw refused(`this host runs ${name}, a system without a release number`, { fix: supported });
  return {
    family,
    id,
    version,
    major: Number(version.split('.')[0]),
    codename: values.get('VERSION_CODENAME'),
  };
}

/** Assignments as the shell reads them: quotes and backslashes removed, comments ignored, also behind a value. */
export function parseOsRelease(text: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const line of text.split('\n')) {
    const [, name, raw] = /^([A-Z][A-Z0-9_]*)=(.*)$/.exec(line.trim()) ?? [];
    if (name === undefined || raw === undefined) continue;
    values.set(name, unquoted(raw));
  }
  return values;
}

function unquoted(raw: string): string {
  const [, double, single] = /^"((?:[^"\\]|\\.)*)"|^'([^']*)'/.exec(raw) ?? [];
  if (single !== undefined) return single;
  const [bare = ''] = raw.split(/\s#/, 1);
  return (double ?? bare.trimEnd()).replace(/\\(.)/g, '$1');
}

const families: readonly (readonly [OsFamily, readonly string[]])[] = [
  ['rhel', ['rhel', 'centos', 'fedora', 'rocky', 'almalinux']],
  ['debian', ['debian', 'ubuntu']],
];

function familyOf(ids: readonly string[], name: string): OsFamily {
  const found = families.find(([, known]) => ids.some((id) => known.includes(id)))?.[0];
  if (found !== undefined) return found;
  throw refused(`this host runs ${name}, which is neither of the RHEL nor of the Debian family`, { fix: supported });
}
