// What the programs that read INI files disagree on. Most of them cannot be asked which line gave a key its value.
// All names are byte strings.

import {
  gitValues,
  interpolatedValues,
  mysqlValues,
  phpValues,
  systemdValues,
  type ValueSyntax,
} from './ini-values.ts';

/** How the file's reader continues a value: not at all, after a backslash, or on a line that is indented further. */
export type Continuation = 'none' | 'backslash' | 'indent';

/** A property that is missing is unknown. */
export interface Dialect {
  readonly continuation?: Continuation | undefined;
  /** Maps all spellings of a key to one. */
  readonly foldKey?: (key: string) => string;
  /** Maps all spellings of a section to one. */
  readonly foldSection?: (section: string) => string;
  /** Set if a second line for a key is an error. Otherwise the last line wins. */
  readonly rejectsDuplicates?: boolean;
  /** Set if `[name]` is a header even where it is indented like a further line of a value. */
  readonly hasIndentedHeaders?: boolean;
  /** Set if a value that ends in a backslash continues below the comments that follow. */
  readonly continuesBelowComments?: boolean;
  /** Matches a value that ends in a comment, in which a backslash means nothing. */
  readonly commentedValue?: RegExp;
  /** Matches the sections that the program reads as one. */
  readonly joinedSections?: RegExp;
  /** Matches the keys of which the program uses every line. For any other, the last line wins. */
  readonly cumulativeKeys?: RegExp;
  /** Set if a value in quotes may have several lines. Default: only if `continuation` is unknown. */
  readonly hasQuotedLines?: boolean;
  /** Set for a file of shell variables, which has its own grammar. */
  readonly isShell?: boolean;
  readonly valueSyntax?: ValueSyntax | undefined;
}

export const lowerCase = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
const asWritten = (name: string): string => name;

const systemd: Dialect = {
  continuation: 'backslash',
  foldKey: asWritten,
  continuesBelowComments: true,
  valueSyntax: systemdValues,
};

const foldSambaName = (name: string): string => lowerCase(name).replaceAll(/[ \t]/g, '');
const samba: Dialect = {
  continuation: 'backslash',
  foldKey: foldSambaName,
  foldSection: lowerCase,
  cumulativeKeys: /^include$/i,
};

/** `[a.B]` is the old form of `[a "b"]`. A subsection in quotes is case-sensitive. */
function foldGitSection(section: string): string {
  const [, name, subsection] = /^([^ \t"]+)[ \t]+"(.*)"$/.exec(section) ?? [];
  return name === undefined ? lowerCase(section) : `${lowerCase(name)}.${subsection}`;
}

const git: Dialect = {
  continuation: 'backslash',
  foldKey: lowerCase,
  foldSection: foldGitSection,
  cumulativeKeys: /^(fetch|push|merge|(push)?(url|insteadof)|path|helper|directory|extraheader|hiderefs|to|cc)$/i,
  valueSyntax: gitValues,
  commentedValue: /^(?:[^"#;\\]|\\.|"(?:[^"\\]|\\.)*")*[#;]/s,
};

const mysql: Dialect = {
  continuation: 'none',
  foldKey: (key) => key.replaceAll('-', '_'),
  foldSection: lowerCase,
  joinedSections: /^(mysqld|server|mariadbd?)$/i,
  cumulativeKeys:
    /^(loose.)?(replicate.*(db|table)|binlog.(do|ignore).db|plugin.load.add|ignore.db.dirs?|performance.schema.instrument)$/,
  valueSyntax: mysqlValues,
};

const phpFpm: Dialect = {
  continuation: 'none',
  foldKey: asWritten,
  cumulativeKeys: /^(zend_)?extension$|^include$|\[(extension|disable_functions)?\]$/,
  hasQuotedLines: true,
  valueSyntax: phpValues,
};
const php: Dialect = { ...phpFpm, joinedSections: /^(?!PATH=|HOST=)/i };
const noKey = /(?!)/;
const dnf: Dialect = { cumulativeKeys: noKey, continuation: 'indent', foldKey: asWritten, hasIndentedHeaders: true };
const configparser: Dialect = {
  continuation: 'indent',
  foldKey: lowerCase,
  rejectsDuplicates: true,
  cumulativeKeys: noKey,
};
const interpolating: Dialect = { ...configparser, valueSyntax: interpolatedValues };

export const shellVariables: Dialect = {
  continuation: 'backslash',
  foldKey: (key) => key.replace(/^export[ \t]+/, ''),
  cumulativeKeys: noKey,
  isShell: true,
};

type Table = readonly (readonly [RegExp, Dialect])[];

const byPath: Table = [
  [/\.(service|socket|timer|mount|automount|swap|path|slice|target)(\.d\/[^/]+)?$|\/systemd\//, systemd],
  [/\/smb\.conf$|^\/etc\/samba\//, samba],
  [/\/(\.?gitconfig|\.gitmodules)$|(\.|\/)git\/config$/, git],
  [/\/\.?my\.(cnf|ini)$|^\/etc\/(mysql|my\.cnf\.d)\//, mysql],
  [/\/php[^/]*\.ini$|^\/etc\/php[^/]*\/.*\.ini$/, php],
  [/^\/etc\/php[^/]*\/|\/php[^/]*\.conf$|\/(pool|php-fpm)\.d\//, phpFpm],
  [/\.repo$|\/(dnf|yum)\.conf$/, dnf],
  [/\/(pip\.conf|ansible\.cfg|setup\.cfg|tox\.ini)$/, configparser],
  [/^\/etc\/(fail2ban|supervisor|supervisord\.d)\/|\/supervisord\.conf$/, interpolating],
];

const bySection: Table = [
  [/^mysqld/, mysql],
  // An application's own file may have such a section too, and its reader may know no quotes.
  [/^(mysql|mariadb)/, { ...mysql, valueSyntax: undefined }],
  [/^PHP$/, php],
  [/^(program|fcgi-program|eventlistener):|^supervisord$/, interpolating],
];

const lookUp = (table: Table, name: string): Dialect | undefined => table.find(([pattern]) => pattern.test(name))?.[1];

/** Recognizes common programs by the file's path or by the section that is edited, unless `continuation` disagrees. */
export function dialectOf(path: string, section = '', continuation?: Continuation): Dialect {
  const isOptionFile = path.endsWith('.cnf') && /^(client|mysql|mariadb)/.test(section);
  const known = (isOptionFile ? mysql : lookUp(byPath, path)) ?? lookUp(bySection, section) ?? {};
  return continuation === undefined || continuation === known.continuation ? known : { continuation };
}

export function isSameSection({ foldSection = asWritten }: Dialect, a?: string, b?: string): boolean {
  return a === b || (a !== undefined && b !== undefined && foldSection(a) === foldSection(b));
}
