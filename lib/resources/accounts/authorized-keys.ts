import { type KonvergeError, refused } from '../../core/errors.ts';
import { memoizeWeakly } from '../../core/memoize.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Change, PriorChanges, Resource, RunProgress, Subject, Writer } from '../contract.ts';
import { evidenceOf, settingsOf } from '../evidence.ts';
import { atomicWrite } from '../files/atomic-write.ts';
import { directory } from '../files/directory.ts';
import { undoCreation, undoOwnership } from '../files/directory-undo.ts';
import { applyEdit } from '../files/edit.ts';
import { type Ownership, ownershipChanges } from '../files/ownership.ts';
import { describeType, type PathState } from '../files/path-probe.ts';
import { absolutePath, parentDir } from '../files/paths.ts';
import { isPrivateFile, shownText } from '../files/privacy.ts';
import { fromByteString, insertLines, joinLines, splitLines, toByteString } from '../files/text-lines.ts';
import { toActAs, toWrite } from '../needs-root.ts';
import { type Undo, undoneBy } from '../rollback/undo.ts';
import { withExistence } from '../subjects/existence.ts';
import { keySubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { describeKeysWrite } from './keys-batch.ts';
import { findKeysInHome, type KeysState, keysProbe, listKeysInFile } from './keys-probe.ts';
import { checkAccountName } from './names.ts';
import {
  keyInFileSetting,
  listRemainingKeyFaults,
  listRemovableKeys,
  type Revocation,
  removeFromOtherFiles,
} from './other-key-files.ts';
import {
  isBlankOrComment,
  isSameGrant,
  type KeyId,
  type PublicKey,
  parseFingerprints,
  parsePublicKey,
  parsePublicKeys,
} from './public-keys.ts';
import { isForOtherProgram, type KeyElsewhere, listIgnoredKeyFaults } from './sshd-findings.ts';

export interface AuthorizedKeysOptions {
  /** Removes all other keys of the file. One in another file that sshd reads fails the host. */
  readonly exclusive?: boolean;
  /** The file, if sshd's AuthorizedKeysFile is not `~/.ssh/authorized_keys`. A new one is root's, with mode 0644. */
  readonly path?: string;
}

/**
 * Lets the owners of these public keys log in as `user`. Keys are compared without their comments, and a key whose
 * options differ is replaced. `~/.ssh` gets mode 0700 and the file 0600, and both belong to the user.
 * @throws BadInput for an invalid key; Refused if it would remove the key that this run logged in with
 * @example
 * ```ts
 * await ensure(user('ada'), authorizedKeys('ada', vars.keys, { exclusive: true }));
 * ```
 */
export function authorizedKeys(
  user: string,
  keys: readonly string[],
  { exclusive = false, path }: AuthorizedKeysOptions = {},
): Resource<KeysState> {
  const add = parsePublicKeys(`authorizedKeys ${user}`, keys);
  const keeps = (key: PublicKey | undefined): boolean =>
    key !== undefined && includesKey(add, key) ? add.some((other) => isSameGrant(key, other)) : !exclusive;
  const isRevoked = (fingerprint: string): boolean => exclusive && !includesKey(add, { fingerprint });
  const resource = keysResource('authorizedKeys', user, path, { add, remove: [], keeps, isRevoked });
  const evidence = evidenceOf({ exclusive, keys: add.map((key) => key.options + key.fingerprint) });
  const grants = Object.fromEntries(add.map((key) => [key.fingerprint, `present ${key.options}`]));
  const list = exclusive ? evidence.digest : undefined;
  const inFile = path === undefined ? [] : add.map(({ fingerprint }) => keyInFileSetting(fingerprint, path));
  const manages = {
    ...settingsOf(`keys of ${resource.id}`, { ...grants, list }),
    ...Object.fromEntries(inFile.map((setting) => [setting, 'present'])),
  };
  const self = withExistence({ ...resource, evidence, manages }, (state, { details }) =>
    fingerprintsInFile(state).has(details?.['fingerprint'] ?? ''),
  );
  return withBatchedWrite(self, {
    describe: (state, _prior, earlier) => describeKeysWrite(user, path, state, earlier),
  });
}

/**
 * Removes these public keys, whatever their options and comments, also from the user's other files that sshd reads. A key
 * may be given by its fingerprint, `SHA256:…`. The key that this run logged in with is refused.
 * @example
 * ```ts
 * await ensure(authorizedKeysAbsent('root', vars.keys));
 * ```
 */
export function authorizedKeysAbsent(
  user: string,
  keys: readonly string[],
  { path }: Pick<AuthorizedKeysOptions, 'path'> = {},
): Resource<KeysState> {
  const remove = parseFingerprints(`authorizedKeysAbsent ${user}`, keys);
  const keeps = (key: PublicKey | undefined): boolean => key === undefined || !includesKey(remove, key);
  const isRevoked = (fingerprint: string): boolean => includesKey(remove, { fingerprint });
  const resource = keysResource('authorizedKeysAbsent', user, path, { add: [], remove, keeps, isRevoked });
  const grants = Object.fromEntries(remove.map((key) => [key.fingerprint, 'absent']));
  return { ...resource, evidence: evidenceOf(grants), manages: settingsOf(`keys of ${resource.id}`, grants) };
}

interface KeyRule extends Pick<Revocation, 'isRevoked'> {
  readonly add: readonly PublicKey[];
  readonly remove: readonly KeyId[];
  /** Decides on a line that is not a comment. The key is undefined if the line cannot be parsed. */
  readonly keeps: (key: PublicKey | undefined) => boolean;
}

const fingerprintsInFile = memoizeWeakly(
  (state: KeysState) => new Set(listKeysInFile(state).map(({ fingerprint }) => fingerprint)),
);

const includesKey = (keys: readonly KeyId[], { fingerprint }: KeyId): boolean =>
  keys.some((key) => key.fingerprint === fingerprint);

function keysResource(kind: string, user: string, given: string | undefined, rule: KeyRule): Resource<KeysState> {
  checkAccountName(kind, user);
  const path = given === undefined ? undefined : absolutePath(`${kind} ${user}: path`, given);

  const toSubject = ({ fingerprint }: KeyId): Subject => keySubject(user, fingerprint, path);
  const excludes = ({ type, name, details: { fingerprint = '' } = {} }: Subject): boolean =>
    type === 'key' && name === toSubject({ fingerprint }).name && rule.isRevoked(fingerprint);

  const revocation = { user, path, isRevoked: rule.isRevoked };
  // `exclusive` names no key, and a later resource may have a list for another file.
  const listRemovable = (state: KeysState, prior?: RunProgress): readonly KeyElsewhere[] =>
    rule.remove.length === 0 ? [] : listRemovableKeys(state, revocation, prior?.declared);
  const listOwnChanges = (state: KeysState): readonly Change[] => [
    ...keyChanges(editKeys(state, rule), isPrivateFile(state.file) || isPrivateDirectory(state.directory)),
    ...(path === undefined && rule.add.length > 0 ? permissionChanges(user, state) : []),
  ];

  return {
    ...kindWithTraits(kind, {
      subjects: rule.add.map(toSubject),
      absentSubjects: rule.remove.map(toSubject),
      excludes,
    }),
    id: path === undefined ? user : `${user}: ${path}`,
    probe: {
      ...keysProbe({ name: user, path }, (findings, state) => [
        ...(rule.add.length === 0 || isForOtherProgram(path, findings) ? [] : listIgnoredKeyFaults(user, findings)),
        ...listRemainingKeyFaults(state, revocation),
      ]),
      notifies: (state, prior) => listOwnChanges(state).length > 0 || listRemovable(state, prior).length === 0,
    },
    diff: (state, prior) => [
      ...listOwnChanges(state),
      ...listRemovable(state, prior).map((key) => ({ path: `remove ${key.fingerprint} from ${key.path}` })),
    ],
    refuse: (state) => typeError(user, state) ?? lockoutError(user, state, editKeys(state, rule)),
    needsRoot: () => (path === undefined ? toActAs(user) : toWrite(path)),
    async apply(host, state, prior) {
      await removeFromOtherFiles(host, listRemovable(state, prior));
      if (listOwnChanges(state).length === 0) return;

      const { after } = editKeys(state, rule);
      if (path === undefined) await writeInHome(host, user, state, Buffer.from(after, 'latin1'), prior);
      else await applyEdit(host, path, { edit: () => after, create: 0o644 }, state.file);
    },
    ...undoneBy((state: KeysState) => ({
      ...undoKeys(user, path, state),
      paths: [...new Set(listRemovable(state).map((key) => key.path))],
    })),
  };
}

function undoKeys(user: string, path: string | undefined, state: KeysState): Undo {
  const { directory: dir } = state;
  const file = path ?? findKeysInHome(user, state)?.file.path;
  if (file === undefined) return {};
  if (dir.type === 'directory')
    return { ownPaths: [file], ...(path === undefined && undoOwnership(parentDir(file), dir)) };

  // A new directory is empty only once the file has been removed.
  const { snapshot, remove } = undoCreation(parentDir(file));
  return { ownPaths: [file], snapshot, load: remove };
}

/** `before` and `after` are byte strings. */
interface KeysEdit {
  readonly before: string;
  readonly after: string;
  readonly kept: readonly PublicKey[];
  readonly added: readonly PublicKey[];
  readonly removed: readonly (PublicKey | undefined)[];
}

function editKeys({ file }: KeysState, { add, keeps }: KeyRule): KeysEdit {
  const before = file.content?.toString('latin1') ?? '';
  const rows = splitLines(before).map((line) => {
    const key = parsePublicKey(fromByteString(line.body));
    return { line, key, isKept: isBlankOrComment(line.body) || keeps(key) };
  });
  const kept = rows.flatMap(({ key, isKept }) => (isKept && key !== undefined ? [key] : []));
  const added = add.filter((key) => !kept.some((other) => isSameGrant(key, other)));
  const lines = rows.filter(({ isKept }) => isKept).map(({ line }) => line);
  const bodies = added.map(({ line }) => toByteString(line));
  const after = joinLines(added.length === 0 ? lines : insertLines(lines, lines.length, bodies));
  return { before, after, kept, added, removed: rows.filter(({ isKept }) => !isKept).map(({ key }) => key) };
}

const isPrivateDirectory = (state: PathState): boolean => state.type === 'directory' && (state.mode & 0o001) === 0;

const describeKey = ({ fingerprint, comment }: PublicKey): string =>
  comment === '' ? fingerprint : `${fingerprint} (${comment})`;

function keyChanges({ before, after, added, removed }: KeysEdit, isPrivate: boolean): readonly Change[] {
  const removedKeys = removed.filter((key) => key !== undefined);
  const actions = [
    ...added.map((key) => `${includesKey(removedKeys, key) ? 'change the options of' : 'add'} ${describeKey(key)}`),
    ...removedKeys.filter((key) => !includesKey(added, key)).map((key) => `remove ${describeKey(key)}`),
    ...(removedKeys.length < removed.length ? ['remove lines that are not keys'] : []),
  ];
  const text = shownText(fromByteString(before), fromByteString(after), isPrivate);
  return actions.map((path, index) => (index === 0 ? { path, text } : { path }));
}

function permissionChanges(user: string, state: KeysState): readonly Change[] {
  const target = findKeysInHome(user, state);
  if (target === undefined) return [];

  const compare = (name: string, current: PathState, desired: Ownership): readonly Change[] =>
    'mode' in current
      ? ownershipChanges(current, desired).map((change) => ({ ...change, path: `${name} ${change.path}` }))
      : [];
  return [
    ...compare('.ssh', state.directory, target.directory.ownership),
    ...compare('authorized_keys', state.file, target.file.ownership),
  ];
}

function typeError(user: string, { file }: KeysState): KonvergeError | undefined {
  if (file.type === 'file' || file.type === 'absent') return undefined;
  return refused(`the authorized keys file of ${user} is a ${describeType(file)}`, {
    fix: 'remove it, or set `path` to the actual file',
  });
}

function lockoutError(
  user: string,
  { login }: KeysState,
  { kept, added, removed }: KeysEdit,
): KonvergeError | undefined {
  const isLoginKey = ({ fingerprint }: PublicKey): boolean => login.keys.includes(fingerprint);
  const remaining = [...kept, ...added];
  // A certificate is accepted through the line of its authority.
  const mayUseAuthority = login.keys.length > 0 && !remaining.some(isLoginKey);
  const lost = removed
    .filter((key) => key !== undefined)
    .filter((key) => !includesKey(remaining, key))
    .find((key) => isLoginKey(key) || (mayUseAuthority && /(^|,)cert-authority(,|$)/i.test(key.options)));
  if (login.user !== user || lost === undefined) return undefined;
  return refused(`this run logged in as ${user} with the key ${describeKey(lost)}, which would be removed`, {
    fix: 'keep that key; to replace it, add the new key first and log in with that one to remove the old',
  });
}

async function writeInHome(
  host: Writer,
  user: string,
  state: KeysState,
  content: Buffer,
  prior: PriorChanges,
): Promise<void> {
  const target = findKeysInHome(user, state);
  if (target === undefined) {
    throw refused(state.entry === undefined ? `user ${user} does not exist` : `the home of ${user} does not exist`, {
      fix: 'create it with user() before the keys, or correct the name',
    });
  }
  const { mode, owner, group } = target.directory.ownership;
  const sshDir = directory(target.directory.path, { mode, owner, group });
  if (sshDir.diff(state.directory, prior).length > 0) await sshDir.apply(host, state.directory, prior);
  await atomicWrite(host, target.file.path, { content, ...target.file.ownership });
}
