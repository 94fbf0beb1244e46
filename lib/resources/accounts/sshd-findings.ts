import { type Fault, fault } from '../../core/faults.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { findingsAfter } from '../findings.ts';
import { defineBelongsToRoot } from './account-findings.ts';

const defineFunctions = shellFile(new URL('./sshd-findings.sh', import.meta.url));

/** Defines the functions of sshd-findings.sh, and what they need. */
export const defineSshdFindings = (): Script => lines(defineBelongsToRoot, defineFunctions());

/** Succeeds if sshd would refuse the user with a locked password, also by key. */
export const sshdRefusesLocked = (user: string): Script => sh`${defineSshdFindings()}
refuses_locked "$(print_sshd_config ${user})"`;

/** A `path` that sshd does not read is for another program, such as dropbear. */
export const isForOtherProgram = (path: string | undefined, findings: readonly string[]): boolean =>
  path !== undefined && findingsAfter('unread', findings).length > 0;

/** Returns the reasons why the keys in the file do not let anyone log in. */
export function listIgnoredKeyFaults(user: string, findings: readonly string[]): readonly Fault[] {
  const because = (reason: string, fix: string): Fault =>
    fault('sshd-ignores-keys', {
      message: `sshd ignores the keys of ${user}, because ${reason}`,
      fix,
      isIntended: (declared) => declared.valueOf(`user ${user} locked`) === 'true',
    });
  return [
    ...findingsAfter('unread', findings).map((setting) =>
      because(`its AuthorizedKeysFile is ${setting}`, 'set `path` to that file'),
    ),
    ...findingsAfter('unsafe', findings).map((home) =>
      because(`others can write to ${home}`, 'correct its owner and mode with directory()'),
    ),
    ...findingsAfter('closed', findings).map((home) =>
      because(`only root can enter ${home}`, 'correct its owner and mode with directory()'),
    ),
    ...(findings.includes('disabled') ? [because('PubkeyAuthentication is off', 'turn it on in sshd_config')] : []),
    ...(findings.includes('locked')
      ? [
          because(
            'UsePAM is off and the password is locked or not set',
            "set passwordHash: '*' and locked: false in user()",
          ),
        ]
      : []),
  ];
}

/** A key in another file that sshd reads for the user. */
export interface KeyElsewhere {
  readonly fingerprint: string;
  readonly path: string;
  /** False for a link, and for a file that sshd also reads for other users. */
  readonly isOwnFile: boolean;
}

export const listKeysElsewhere = (findings: readonly string[]): readonly KeyElsewhere[] =>
  [...new Set(findingsAfter('key', findings))].flatMap((row) => {
    const [fingerprint = '', scope, ...path] = row.split(' ');
    return fingerprint.startsWith('SHA256:') ? { fingerprint, path: path.join(' '), isOwnFile: scope === 'own' } : [];
  });
