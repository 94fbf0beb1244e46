// The files that programs skip when they read a directory of configuration, usually without a message.

import { fault } from '../../core/faults.ts';
import { memoize } from '../../core/memoize.ts';
import type { Remark } from '../note-ids.ts';
import type { Claims, PathClaim } from './claims.ts';
import { formatMode } from './ownership.ts';
import { baseName, parentDir } from './paths.ts';

/** Why a reader skips a file, and what to do about it. */
type Problem = readonly [reason: string, fix: string];
/** `name` is undefined for a resource that only sets the attributes of a path, which may be a directory. */
type Check = (name: string | undefined, claim: PathClaim) => Problem | undefined;

interface Reader {
  readonly program: string;
  readonly directory: RegExp;
  /** Set if only the program of this OS family skips such files. */
  readonly family?: 'debian' | 'rhel';
  readonly checks: readonly Check[];
}

const nameIs =
  (pattern: RegExp, reason: string): Check =>
  (name) =>
    name !== undefined && pattern.test(name) ? [reason, 'rename it'] : undefined;

const visible = nameIs(/^\./, 'its name starts with a dot');

const endsIn =
  (...suffixes: readonly string[]): Check =>
  (name) =>
    name === undefined || suffixes.some((suffix) => name.endsWith(suffix))
      ? undefined
      : [`its name does not end in ${suffixes.join(' or ')}`, 'rename it'];

const withoutBits =
  (bits: number, mode: number): Check =>
  (_name, claim) =>
    claim.mode !== undefined && (claim.mode & bits) !== 0
      ? [`its mode is ${formatMode(claim.mode)}`, `use mode 0o${mode.toString(8)}`]
      : undefined;

const isRoot = (name = 'root'): boolean => name === 'root' || name === '0';

const ownedByRoot: Check = (_name, { owner }) =>
  isRoot(owner) ? undefined : [`it belongs to ${owner}`, "set owner: 'root'"];

const notExecutable = 'it is not executable';

const executable: Check = (_name, { mode }) =>
  mode === undefined || (mode & 0o111) !== 0 ? undefined : [notExecutable, 'use mode 0o755'];

/** sudo accepts a group-writable file only for root's group. */
const sudoMode: Check = (name, claim) => withoutBits(isRoot(claim.group) ? 0o002 : 0o022, 0o440)(name, claim);

/** Debian's cron skips the whole file, and cronie that line. A comment may stay unfinished. */
const endsInNewline: Check = (_name, { text }) => {
  const lastLine = text?.().split('\n').at(-1) ?? '';
  return /^\s*[^\s#]/.test(lastLine) ? ['its last line does not end in a newline', 'add one'] : undefined;
};

const runPartsName = nameIs(/[^\w-]/, 'its name has a character other than letters, digits, _ and -');
const aptName = nameIs(/[^\w.:-]/, 'its name has a character other than letters, digits, _, -, : and .');

const aptPart = (suffix: string): readonly Check[] => [
  visible,
  aptName,
  (name, claim) => (name?.includes('.') === true ? endsIn(suffix)(name, claim) : undefined),
];

const bySuffix = (program: string, directory: RegExp, ...suffixes: readonly string[]): Reader => ({
  program,
  directory,
  checks: [visible, endsIn(...suffixes)],
});

/** Matches a directory in each of the places that systemd and kmod search. */
const searched = (names: string): RegExp => new RegExp(`^(/etc|/run|/lib|/usr/lib|/usr/local/lib)/(${names})$`);

const cronTables = /^\/etc\/cron\.d$/;
const cronScripts = /^\/etc\/cron\.(hourly|daily|weekly|monthly|yearly)$/;
const logrotateTaboo =
  /(,v|~|\.(bak|cfsaved|disabled|swp|dpkg-(bak|del|dist|new|old|tmp)|rpm(new|orig|save)|ucf-(dist|new|old)|rhn-cfg-tmp-.*))$/;
const backupName = 'its name is that of a backup';

const readers: readonly Reader[] = [
  {
    program: 'sudo',
    directory: /^\/etc\/sudoers\.d$/,
    checks: [nameIs(/\.|~$/, 'its name contains a dot or ends in ~'), ownedByRoot, sudoMode],
  },
  { program: 'cron', directory: cronTables, checks: [visible, ownedByRoot, withoutBits(0o022, 0o644), endsInNewline] },
  { program: 'cron', directory: /^\/var\/spool\/cron(\/crontabs)?$/, checks: [endsInNewline] },
  {
    program: 'cron',
    directory: /^\/etc$/,
    checks: [(name, claim) => (name === 'crontab' ? endsInNewline(name, claim) : undefined)],
  },
  { program: 'cron', directory: cronTables, family: 'debian', checks: [runPartsName] },
  {
    program: 'cron',
    directory: cronTables,
    family: 'rhel',
    checks: [nameIs(/^#|(~|\.rpm(new|orig|save))$/, backupName), withoutBits(0o7111, 0o644)],
  },
  { program: 'cron', directory: cronScripts, checks: [visible, executable] },
  { program: 'cron', directory: cronScripts, family: 'debian', checks: [runPartsName] },
  {
    program: 'cron',
    directory: cronScripts,
    family: 'rhel',
    checks: [nameIs(/([~,]|,v|\.(cfsaved|swp|rpm(new|orig|save)))$/, backupName)],
  },
  { program: 'run-parts', directory: /^\/etc\/update-motd\.d$/, checks: [visible, executable] },
  { program: 'run-parts', directory: /^\/etc\/network\/if-[a-z-]+\.d$/, checks: [runPartsName, executable] },
  {
    program: 'logrotate',
    directory: /^\/etc\/logrotate\.d$/,
    checks: [nameIs(logrotateTaboo, backupName), ownedByRoot, withoutBits(0o022, 0o644)],
  },
  {
    program: 'apt',
    directory: /^\/etc\/apt\/sources\.list\.d$/,
    checks: [visible, endsIn('.list', '.sources'), aptName],
  },
  { program: 'apt', directory: /^\/etc\/apt\/apt\.conf\.d$/, checks: aptPart('.conf') },
  { program: 'apt', directory: /^\/etc\/apt\/preferences\.d$/, checks: aptPart('.pref') },
  bySuffix('apt', /^\/etc\/apt\/auth\.conf\.d$/, '.conf'),
  bySuffix('apt', /^\/etc\/apt\/trusted\.gpg\.d$/, '.gpg', '.asc'),
  bySuffix('dnf', /^\/etc\/yum\.repos\.d$/, '.repo'),
  bySuffix('sshd', /^\/etc\/ssh\/sshd_config\.d$/, '.conf'),
  bySuffix('ssh', /^\/etc\/ssh\/ssh_config\.d$/, '.conf'),
  bySuffix('sysctl', searched('sysctl\\.d'), '.conf'),
  bySuffix('modprobe', searched('modprobe\\.d'), '.conf'),
  bySuffix('systemd', searched('(modules-load|tmpfiles|sysusers|binfmt|environment)\\.d'), '.conf'),
  bySuffix('systemd', searched('systemd/((system|user|network)/[^/]+|[^/]+\\.conf)\\.d'), '.conf'),
  bySuffix('systemd', /\/\.config\/systemd\/user\/[^/]+\.d$/, '.conf'),
  bySuffix('systemd', searched('systemd/(system|user)-preset'), '.preset'),
  bySuffix('systemd', searched('systemd/network'), '.network', '.netdev', '.link'),
  bySuffix('udev', searched('udev/rules\\.d'), '.rules'),
  bySuffix('the login shell', /^\/etc\/profile\.d$/, '.sh', '.csh', 'sh.local'),
  bySuffix('pam_limits', /^\/etc\/security\/limits\.d$/, '.conf'),
  bySuffix('ldconfig', /^\/etc\/ld\.so\.conf\.d$/, '.conf'),
  {
    program: 'update-ca-certificates',
    directory: /^\/usr\/local\/share\/ca-certificates(\/|$)/,
    checks: [endsIn('.crt')],
  },
];

const readersOf = memoize((dir: string): readonly Reader[] => readers.filter(({ directory }) => directory.test(dir)));

const findProblem = ({ checks }: Reader, name: string | undefined, claim: PathClaim): Problem | undefined =>
  checks.map((check) => check(name, claim)).find(Boolean);

/** Files that are not meant to be read. */
const placeholder = /^(README(\.\w+)?|\.(placeholder|keep|gitkeep|gitignore))$|\.(disabled|bak|example)$/;

/** The directories of the other programs often hold files that a setting refers to, such as the keys of sshd. */
const strictPrograms = new Set(['sudo', 'cron', 'logrotate', 'apt', 'dnf', 'sysctl', 'modprobe', 'udev', 'systemd']);

/** What a repository, unit or rule refers to, and may lie beside it. */
const companions =
  /\/(sources\.list\.d|yum\.repos\.d|rules\.d|systemd\/.*)\/(RPM-GPG-KEY[^/]*|env|environment|[^/]*\.(asc|gpg|\w*key|psk|pem|crt|env|sh))$/;

export const hasReader = (path: string): boolean => readersOf(parentDir(path)).length > 0;

/**
 * Returns a fault for each claimed file that its reader will skip, or a note if that may be intended. If the OS family
 * is not known, Debian's programs give notes that say so, and RHEL's are left out.
 */
export const describeIgnoredFiles = (claims: Claims, family?: string): readonly Remark[] =>
  [...claims.values()].flatMap((claim) => describeIgnoredFile(claim, family));

export function describeIgnoredFile(claim: PathClaim, family?: string, checksName = true): readonly Remark[] {
  const { path, type } = claim;
  if (type === undefined || type === 'absent' || type === 'directory') return [];

  for (const reader of readersOf(parentDir(path))) {
    const name = baseName(path);
    if (placeholder.test(name) || ![undefined, family ?? 'debian'].includes(reader.family)) continue;
    const [reason, fix] = findProblem(reader, type === 'existing' || !checksName ? undefined : name, claim) ?? [];
    if (reason === undefined) continue;

    const isFamilyAssumed = family === undefined && reader.family !== undefined;
    const message = `${reader.program} ignores ${path}${isFamilyAssumed ? ' on Debian and Ubuntu' : ''}, because ${reason}`;
    const disablesScript = type === 'existing' && reason === notExecutable;
    const isFault = strictPrograms.has(reader.program) && !isFamilyAssumed && !disablesScript && !companions.test(path);
    return [isFault ? fault('ignored-file', { message, fix }) : { id: 'ignored-file', text: `${message}; ${fix}` }];
  }
  return [];
}
