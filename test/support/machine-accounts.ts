import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

// Detects that a run of the tests has changed the accounts of the machine, or who may become root.

const accountFiles = ['passwd', 'shadow', 'group', 'gshadow', 'subuid', 'subgid'];

interface Snapshot {
  /** The line of each account, by `FILE: NAME`, and the text of each file with rules, by its path. */
  readonly entries: ReadonlyMap<string, string>;
  readonly systemNames: readonly string[];
  readonly packagesChangedAt: number | undefined;
}

const readIfExists = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');
const linesOf = (path: string): readonly string[] => readIfExists(path).split('\n').filter(Boolean);
const nameOf = (line: string): string => line.replace(/:.*/, '');

function isSystemAccount(line: string): boolean {
  const id = Number(line.split(':')[2]);
  return id > 0 && id < 1000;
}

/** `root` is `/`, except in the tests of this file. */
export function readAccounts(root = '/'): Snapshot {
  const etc = join(root, 'etc');
  const accounts = accountFiles.flatMap((file) =>
    linesOf(join(etc, file)).map((line) => [`/etc/${file}: ${nameOf(line)}`, line] as const),
  );

  const dropIns = existsSync(join(etc, 'sudoers.d'))
    ? readdirSync(join(etc, 'sudoers.d'), { withFileTypes: true })
    : [];
  const ruleFiles = [
    'sudoers',
    'doas.conf',
    ...dropIns.flatMap((entry) => (entry.isDirectory() ? [] : `sudoers.d/${entry.name}`)),
  ];
  const rules = ruleFiles.map((file) => [`/etc/${file}`, readIfExists(join(etc, file))] as const);

  return {
    entries: new Map([...accounts, ...rules]),
    systemNames: ['passwd', 'group'].flatMap((file) => linesOf(join(etc, file)).filter(isSystemAccount).map(nameOf)),
    packagesChangedAt: statSync(join(root, 'var/lib/dpkg/status'), { throwIfNoEntry: false })?.mtimeMs,
  };
}

/** Names what differs, without its content. If packages were installed meanwhile, their new system accounts do not count. */
export function listAccountChanges(before: Snapshot, after: Snapshot): readonly string[] {
  const hasNewPackages = before.packagesChangedAt !== after.packagesChangedAt;
  const ofPackages = hasNewPackages ? after.systemNames.filter((name) => !before.systemNames.includes(name)) : [];
  // A package may also add its account to a group.
  const fieldsOf = (text = ''): string =>
    text
      .split(/[:,]/)
      .filter((field) => field !== '' && !ofPackages.includes(field))
      .join(':');

  return [...new Set([...before.entries.keys(), ...after.entries.keys()])].filter(
    (key) =>
      !ofPackages.includes(key.replace(/.*: /, '')) &&
      fieldsOf(before.entries.get(key)) !== fieldsOf(after.entries.get(key)),
  );
}
