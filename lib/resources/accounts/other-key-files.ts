// Ends the access that a revoked key has through the other files that sshd reads, such as authorized_keys2.

import { posix } from 'node:path';
import { type Fault, fault, type HostDeclarations } from '../../core/faults.ts';
import { groupBy } from '../../core/objects.ts';
import type { Writer } from '../contract.ts';
import { editFile } from '../files/edit.ts';
import { fromByteString, joinLines, splitLines } from '../files/text-lines.ts';
import { findingsOf } from '../findings.ts';
import { type KeysState, listKeysInFile, sshDirectoryOf } from './keys-probe.ts';
import { parsePublicKey } from './public-keys.ts';
import { isForOtherProgram, type KeyElsewhere, listKeysElsewhere } from './sshd-findings.ts';

export interface Revocation {
  readonly user: string;
  /** The resource's own file, if that is not the default. */
  readonly path: string | undefined;
  /** Whether the key must not be able to log in at all. */
  readonly isRevoked: (fingerprint: string) => boolean;
}

/** The setting of `manages` for a key in a `path`, whichever user it is declared for. */
export const keyInFileSetting = (fingerprint: string, path: string): string =>
  `key ${fingerprint} in ${posix.normalize(path)}`;

function listRemaining(state: KeysState, { path, isRevoked }: Revocation): readonly KeyElsewhere[] {
  const findings = findingsOf(state);
  if (isForOtherProgram(path, findings)) return [];
  return listKeysElsewhere(findings).filter(({ fingerprint }) => isRevoked(fingerprint));
}

/** Whether another resource puts the key into that file, as when a key moves from one file to another. */
function isDeclared(key: KeyElsewhere, { entry }: KeysState, user: string, declared: HostDeclarations): boolean {
  const { fingerprint, path } = key;
  const isDefaultFile = entry !== undefined && path === `${sshDirectoryOf(entry)}/authorized_keys`;
  return (
    (isDefaultFile && declared.valueOf(`keys of ${user} ${fingerprint}`)?.startsWith('present') === true) ||
    declared.valueOf(keyInFileSetting(fingerprint, path)) !== undefined ||
    declared.has(`file ${path}`)
  );
}

/** If no file has a key of the login, any key may be the authority of its certificate. */
function mayAdmitLogin({ fingerprint }: KeyElsewhere, state: KeysState, user: string): boolean {
  const { login } = state;
  if (login.user !== user || login.keys.length === 0) return false;
  const all = [...listKeysInFile(state), ...listKeysElsewhere(findingsOf(state))];
  return login.keys.includes(fingerprint) || !all.some((key) => login.keys.includes(key.fingerprint));
}

/** Lists the revoked keys whose removal affects neither another user, nor this run's login, nor a declaration so far. */
export const listRemovableKeys = (
  state: KeysState,
  revocation: Revocation,
  declared?: HostDeclarations,
): readonly KeyElsewhere[] =>
  listRemaining(state, revocation)
    .filter((key) => key.isOwnFile && !mayAdmitLogin(key, state, revocation.user))
    .filter((key) => declared === undefined || !isDeclared(key, state, revocation.user, declared));

export async function removeFromOtherFiles(host: Writer, keys: readonly KeyElsewhere[]): Promise<void> {
  for (const [path, own] of groupBy(keys, (key) => key.path)) {
    const isRevoked = (line: string): boolean =>
      own.some(({ fingerprint }) => fingerprint === parsePublicKey(fromByteString(line))?.fingerprint);
    await editFile(host, path, { edit: (text) => joinLines(splitLines(text).filter(({ body }) => !isRevoked(body))) });
  }
}

export const listRemainingKeyFaults = (state: KeysState, revocation: Revocation): readonly Fault[] =>
  listRemaining(state, revocation).map((key) =>
    fault('key-still-authorized', {
      message: `${key.fingerprint} can still log in as ${revocation.user} through ${key.path}`,
      fix: describeRemoval(key, state, revocation.user),
      isIntended: (declared) => isDeclared(key, state, revocation.user, declared),
    }),
  );

function describeRemoval(key: KeyElsewhere, state: KeysState, user: string): string {
  if (mayAdmitLogin(key, state, user)) return `log in with another key, which is in a file of ${user}, and run again`;
  const options = key.isOwnFile ? '' : `, { path: ${JSON.stringify(key.path)} }`;
  const code = `authorizedKeysAbsent(${JSON.stringify(user)}, [${JSON.stringify(key.fingerprint)}]${options})`;
  return `remove it with ${code}${key.isOwnFile ? '' : ', which affects every user of that file'}`;
}
