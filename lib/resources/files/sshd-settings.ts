// The faults of a setting that is in a file of sshd, but not in force.

import { posix } from 'node:path';
import { type Fault, fault } from '../../core/faults.ts';
import { sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { Probe } from '../contract.ts';
import { findingsAfter, withFindings } from '../findings.ts';
import { keywordOf, listSshdBlocks } from './sshd-config.ts';

const defineSshdSettings = shellFile(new URL('./sshd-settings.sh', import.meta.url));

const mainFile = '/etc/ssh/sshd_config';

/** The part of a file that a resource declares. */
export interface DeclaredPart {
  /** All lines of the file. */
  readonly bodies: readonly string[];
  readonly indexes: readonly number[];
  /** The index of a line that is meant to be global. */
  readonly global?: number | undefined;
}

/**
 * Adds sshd's verdict to the probe of one of its files, and returns any other probe as it is. The script depends only on
 * the path, so the edits of a file still share one probe.
 * @param findPart - default: the resource declares the whole file
 */
export function withSshdFaults<State extends object>(
  probe: Probe<State>,
  target: string,
  findPart?: (state: State) => DeclaredPart,
): Probe<State> {
  const path = target.includes('sshd_config') ? posix.normalize(target) : target;
  if (!/^\/etc\/ssh\/sshd_config(\.d\/[^/]+\.conf)?$/.test(path)) return probe;

  const script = sh`${defineSshdSettings()}
print_sshd_settings ${mainFile} ${path}`;
  return withFindings(probe, script, (findings, state) => listFaults(path, findings, findPart?.(state)));
}

interface Setting {
  readonly path: string;
  readonly number: number;
  readonly keyword: string;
  /** `yes`, `no`, or `-` for any other value. */
  readonly flag: string;
}

function listFaults(path: string, findings: readonly string[], part: DeclaredPart | undefined): readonly Fault[] {
  if (!findings.includes('sshd-present')) return [];

  const [invalid] = findingsAfter('sshd-invalid', findings);
  if (invalid !== undefined) return [invalidLine(invalid)];

  const read = parseReadSettings(findings);
  const own = findingsAfter('sshd-own', findings).map((row): Setting => {
    const [number, keyword = '', flag = ''] = row.split(' ');
    return { path, number: Number(number), keyword, flag };
  });
  const ignored = own
    .filter((setting) => part === undefined || isDeclared(setting, part))
    .flatMap((setting) => findIgnored(setting, read, findings) ?? []);
  return [...ignored, ...(part === undefined ? [] : findLimited(path, part))];
}

/** Returns the settings in the order of their precedence. */
function parseReadSettings(findings: readonly string[]): readonly Setting[] {
  return ['2', '1']
    .flatMap((pass) => findingsAfter(`sshd-read ${pass}`, findings))
    .map((row) => {
      const [number, keyword = '', flag = '', ...path] = row.split(' ');
      return { path: path.join(' '), number: Number(number), keyword, flag };
    });
}

function isDeclared({ number, keyword }: Setting, { bodies, indexes }: DeclaredPart): boolean {
  const hasKeyword = (index: number): boolean => keywordOf(bodies[index] ?? '') === keyword;
  // Within a batch of writes, the findings may be from before an edit that has moved the lines.
  return hasKeyword(number - 1) ? indexes.includes(number - 1) : indexes.some(hasKeyword);
}

/** sshd uses every line with one of these keywords. */
const cumulative = /^(acceptenv|(allow|deny)(users|groups)|hostkey|hostcertificate|listenaddress|port)$/;

/** The old names of keywords. They only help to name the winning line. */
const currentNames: Readonly<Record<string, string>> = {
  challengeresponseauthentication: 'kbdinteractiveauthentication',
  hostbasedacceptedkeytypes: 'hostbasedacceptedalgorithms',
  keepalive: 'tcpkeepalive',
  pubkeyacceptedkeytypes: 'pubkeyacceptedalgorithms',
};

const nameOf = ({ keyword }: Setting): string => currentNames[keyword] ?? keyword;

function findIgnored(setting: Setting, read: readonly Setting[], findings: readonly string[]): Fault | undefined {
  const { path, number, keyword, flag } = setting;
  const isSame = (other: Setting): boolean => other.path === path && other.number === number;
  const isRead = read.some(isSame);
  const winner = read.find((other) => nameOf(other) === nameOf(setting));
  const isFirst = winner !== undefined && isSame(winner);
  if (isRead ? isFirst || cumulative.test(keyword) : findings.includes('sshd-named')) return undefined;

  // `sshd -T` leaves out a few keywords, such as DebianBanner, and does not run before sshd's first start.
  const isOpposite = winner?.keyword === keyword && [flag, winner.flag].toSorted().join() === 'no,yes';
  if (!isOpposite && findingsAfter(`sshd-differs ${number}`, findings).length === 0) return undefined;

  const subject = `sshd ignores ${keyword} in line ${number} of ${path}`;
  if (!isRead && read.length > 0 && path !== mainFile) {
    return fault('sshd-setting-ignored', {
      message: `${subject}, because no Include above the first Match of ${mainFile} names that file`,
      fix: `add "Include ${posix.dirname(path)}/*.conf" at the top of ${mainFile}, or set it there with line()`,
    });
  }
  return winner === undefined ? unexplained(subject) : overridden(subject, path, winner);
}

const unexplained = (subject: string): Fault =>
  fault('sshd-setting-ignored', {
    message: `${subject}: sshd -T shows another value`,
    fix: `look for the keyword in ${mainFile} and the files that it includes; sshd before OpenSSH 8.2 reads no drop-ins`,
  });

function overridden(subject: string, path: string, winner: Setting): Fault {
  const isOtherDropIn = winner.path !== path && winner.path !== mainFile;
  return fault('sshd-setting-ignored', {
    message: `${subject}, because line ${winner.number} of ${winner.path} sets another value, and wins`,
    fix: isOtherDropIn
      ? `change that line with line(), or put the setting in a drop-in that sorts before ${posix.basename(winner.path)}`
      : 'replace that line, with `match` of line()',
    // A drop-in of the same author is meant to override.
    isIntended: (declared) => isOtherDropIn && declared.has(`file ${winner.path}`),
  });
}

function findLimited(path: string, { bodies, global }: DeclaredPart): readonly Fault[] {
  const match = global === undefined ? -1 : (listSshdBlocks(bodies)[global] ?? -1);
  if (global === undefined || match === -1) return [];

  return [
    fault('sshd-setting-ignored', {
      message: `line ${global + 1} of ${path} applies only to the Match in line ${match + 1}`,
      fix: 'to make it global, set `before: /^Match /` of line() or `above` of block(); indent it if it is meant for that Match',
    }),
  ];
}

function invalidLine(row: string): Fault {
  const [number, ...path] = row.split(' ');
  return fault('sshd-config-invalid', {
    message: `sshd rejects line ${number} of ${path.join(' ')}, so it can neither reload nor start`,
    fix: 'correct that line; `sshd -t` on the host gives the reason, and `validate` keeps such a line out of the file',
  });
}
