import { createHash } from 'node:crypto';
import { explainSyntaxError } from '../../core/characters.ts';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { assertNoMask } from '../../core/secret-mask.ts';
import { normalizeText } from '../../core/text.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, PriorChanges, Probe, Resource, Writer } from '../contract.ts';
import { evidenceOf, settingsOf } from '../evidence.ts';
import { atomicWrite } from '../files/atomic-write.ts';
import { directory } from '../files/directory.ts';
import { applyEdit, type TextState } from '../files/edit.ts';
import { type Ownership, ownershipChanges } from '../files/ownership.ts';
import { describeType, type PathState, parsePathState } from '../files/path-probe.ts';
import { statFormat } from '../files/path-script.ts';
import { absolutePath, baseName, parentDir } from '../files/paths.ts';
import { defineSafePath, reportUntrusted } from '../files/safe-path.ts';
import { fromByteString, insertLines, joinLines, splitLines, toByteString } from '../files/text-lines.ts';
import { withQuery } from '../query.ts';
import { getent, type Login, parseLogin, parseUserEntry, printLogin, type UserEntry } from './entries.ts';
import { checkAccountName } from './names.ts';

export interface AuthorizedKeysOptions {
  /** Removes all other keys. */
  readonly exclusive?: boolean;
  /** The file, if sshd's AuthorizedKeysFile is not `~/.ssh/authorized_keys`. A new one is root's, with mode 0644. */
  readonly path?: string;
}

/**
 * Lets the owners of these public keys log in as `user`. Keys are compared without their comments, and a key whose
 * options differ is replaced. `~/.ssh` gets mode 0700 and the file 0600, and both belong to the user.
 * @throws BadInput for an invalid key; Refused if it would remove the key that this run logged in with
 */
export function authorizedKeys(
  user: string,
  keys: readonly string[],
  { exclusive = false, path }: AuthorizedKeysOptions = {},
): Resource<KeysState> {
  const add = parsePublicKeys(`authorizedKeys ${user}`, keys);
  const keeps = (key: PublicKey | undefined): boolean =>
    key !== undefined && includesKey(add, key) ? add.some((other) => isSameGrant(key, other)) : !exclusive;
  const resource = keysResource('authorizedKeys', user, path, { add, keeps });
  const evidence = evidenceOf({ exclusive, keys: add.map((key) => key.options + key.fingerprint) });
  const grants = Object.fromEntries(add.map((key) => [key.fingerprint, `present ${key.options}`]));
  const list = exclusive ? evidence.digest : undefined;
  return { ...resource, evidence, manages: settingsOf(`keys of ${resource.id}`, { ...grants, list }) };
}

/** Removes these public keys, whatever their options and comments. The key that this run logged in with is refused. */
export function authorizedKeysAbsent(
  user: string,
  keys: readonly string[],
  { path }: Pick<AuthorizedKeysOptions, 'path'> = {},
): Resource<KeysState> {
  const remove = parsePublicKeys(`authorizedKeysAbsent ${user}`, keys);
  const keeps = (key: PublicKey | undefined): boolean => key === undefined || !includesKey(remove, key);
  const resource = keysResource('authorizedKeysAbsent', user, path, { add: [], keeps });
  const grants = Object.fromEntries(remove.map((key) => [key.fingerprint, 'absent']));
  return { ...resource, evidence: evidenceOf(grants), manages: settingsOf(`keys of ${resource.id}`, grants) };
}

interface KeyRule {
  readonly add: readonly PublicKey[];
  /** Decides on a line that is not a comment. The key is undefined if the line cannot be parsed. */
  readonly keeps: (key: PublicKey | undefined) => boolean;
}

const includesKey = (keys: readonly PublicKey[], { fingerprint }: PublicKey): boolean =>
  keys.some((key) => key.fingerprint === fingerprint);

function keysResource(kind: string, user: string, given: string | undefined, rule: KeyRule): Resource<KeysState> {
  checkAccountName(kind, user);
  const path = given === undefined ? undefined : absolutePath(`${kind} ${user}: path`, given);
  return {
    kind,
    id: path === undefined ? user : `${user}: ${path}`,
    probe: keysProbe(user, path),
    diff: (state) => [
      ...keyChanges(editKeys(state, rule)),
      ...(path === undefined && rule.add.length > 0 ? permissionChanges(state) : []),
    ],
    refuse: (state) => typeError(user, state) ?? lockoutError(user, state, editKeys(state, rule)),
    async apply(host, state, prior) {
      const { after } = editKeys(state, rule);
      if (path === undefined) await writeInHome(host, user, state, Buffer.from(after, 'latin1'), prior);
      else await applyEdit(host, path, { edit: () => after, create: 0o644 }, state.file);
    },
  };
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

const describeKey = ({ fingerprint, comment }: PublicKey): string =>
  comment === '' ? fingerprint : `${fingerprint} (${comment})`;

function keyChanges({ before, after, added, removed }: KeysEdit): readonly Change[] {
  const removedKeys = removed.filter((key) => key !== undefined);
  const actions = [
    ...added.map((key) => `${includesKey(removedKeys, key) ? 'change the options of' : 'add'} ${describeKey(key)}`),
    ...removedKeys.filter((key) => !includesKey(added, key)).map((key) => `remove ${describeKey(key)}`),
    ...(removedKeys.length < removed.length ? ['remove lines that are not keys'] : []),
  ];
  const text = { before: fromByteString(before), after: fromByteString(after) };
  return actions.map((path, index) => (index === 0 ? { path, text } : { path }));
}

const ownedBy = ({ uid, gid }: UserEntry, mode: number): Ownership => ({ mode, owner: `${uid}`, group: `${gid}` });

function permissionChanges({ entry, directory: dir, file }: KeysState): readonly Change[] {
  const compare = (name: string, current: PathState, mode: number): readonly Change[] =>
    entry === undefined || !('mode' in current)
      ? []
      : ownershipChanges(current, ownedBy(entry, mode)).map((change) => ({
          ...change,
          path: `${name} ${change.path}`,
        }));
  return [...compare('.ssh', dir, 0o700), ...compare('authorized_keys', file, 0o600)];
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
  const { entry } = state;
  if (entry === undefined || !state.hasHome) {
    throw refused(entry === undefined ? `user ${user} does not exist` : `the home of ${user} does not exist`, {
      fix: 'create it with user() before the keys, or correct the name',
    });
  }
  const dir = `${entry.home.replace(/\/+$/, '')}/.ssh`;
  const sshDir = directory(dir, ownedBy(entry, 0o700));
  if (sshDir.diff(state.directory, prior).length > 0) await sshDir.apply(host, state.directory, prior);
  await atomicWrite(host, `${dir}/authorized_keys`, { content, ...ownedBy(entry, 0o600) });
}

interface KeysState {
  readonly login: Login;
  readonly entry: UserEntry | undefined;
  readonly hasHome: boolean;
  /** The directory of the file. */
  readonly directory: PathState;
  readonly file: TextState;
}

/**
 * Prints a line each for the login, the passwd entry and the home, then the directory and the file as `inspectPath`
 * does, then the content. The default path depends on the entry, so `inspectPath` itself cannot be used.
 */
function keysProbe(name: string, path: string | undefined): Probe<KeysState> {
  const script = sh`
${defineSafePath}
${printLogin}
entry=$(${getent('passwd', [name])}) || exit
printf '%s\n' "$entry"
home=\${entry%:*}; home=\${home##*:}
if [ -d "$home" ]; then echo home; else echo; fi
${path === undefined ? sh`[ "$home" ] || { echo absent; exit; }` : sh``}
${path === undefined ? inspect(sh`"\${home%/}/.ssh"`, 'authorized_keys') : inspect(sh`${parentDir(path)}`, baseName(path))}`;
  return withQuery({ kind: 'authorizedKeys', name, path }, { script, parse: parseKeysState });
}

const inspect = (dir: Script, name: string): Script => sh`
enter_dir ${dir} 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; *) echo absent; exit ;; esac
stat -c ${statFormat} . || exit
name=${name}
if [ -h "./$name" ]; then echo symlink; readlink "./$name"; exit; fi
if [ ! -e "./$name" ]; then echo absent; exit; fi
open_file "$name" 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; *) stat -c ${statFormat} "./$name"; exit ;; esac
stat -L -c ${statFormat} "$file" && cat "$file"`;

function parseKeysState(out: Buffer): KeysState {
  const [login = '', entry = '', home = ''] = out.toString('latin1').split('\n', 3);
  const parent = parsePathState(out.subarray(login.length + entry.length + home.length + 3));
  const { state, rest } = parent.state.type === 'absent' ? parent : parsePathState(parent.rest);
  return {
    login: parseLogin(login),
    entry: entry === '' ? undefined : parseUserEntry(Buffer.from(entry, 'latin1').toString()),
    hasHome: home === 'home',
    directory: parent.state,
    file: state.type === 'file' ? { ...state, content: rest } : state,
  };
}

/** A line of an authorized_keys file (sshd(8)). */
export interface PublicKey {
  readonly line: string;
  readonly options: string;
  readonly type: string;
  readonly blob: Buffer;
  /** As ssh-keygen -l prints it. */
  readonly fingerprint: string;
  readonly comment: string;
}

const optionsPattern = String.raw`(?:[^ \t"]|"(?:\\"|\\(?!")|[^"\\])*")+`;
const typePattern = String.raw`(?:ssh|ecdsa|sk|rsa|webauthn)-[\w@.-]+`;
// The options are matched lazily, because sshd also tries the line without options first.
const linePattern = new RegExp(
  String.raw`^(?:(${optionsPattern})[ \t]+)??(${typePattern})[ \t]+([A-Za-z0-9+/]+=*)(?:[ \t]+(.*))?$`,
  's',
);

const isBlankOrComment = (line: string): boolean => /^\s*(#|$)/.test(line);

/** Returns undefined for a line that is not a key. */
export function parsePublicKey(text: string): PublicKey | undefined {
  const line = text.trim();
  const [, options = '', type, base64 = '', comment = ''] = linePattern.exec(line) ?? [];
  if (type === undefined || isBlankOrComment(line)) return undefined;
  const blob = Buffer.from(base64, 'base64');
  const fingerprint = `SHA256:${createHash('sha256').update(blob).digest('base64').replace(/=+$/, '')}`;
  return { line, options, type, blob, fingerprint, comment };
}

/**
 * Parses keys, of which each text may hold several, as a `.pub` file does. Repeated keys are dropped.
 * @throws BadInput, which does not quote the text, because it may be a private key
 */
export function parsePublicKeys(title: string, texts: readonly string[]): readonly PublicKey[] {
  assertNoMask(`${title}: a key`, texts);
  const keys = texts.flatMap((text, index) => {
    const subject = `${title}: key ${index + 1}`;
    const decoded = normalizeText(typeof text === 'string' ? text : '');
    if (decoded.text === undefined) throw badInput(`${subject} ${decoded.problem}`, { fix: decoded.fix });
    const parsed = decoded.text.split('\n').filter((line) => !isBlankOrComment(line));
    const valid = parsed
      .map(parsePublicKey)
      .filter((key) => key !== undefined)
      .filter(isWellFormed);
    if (valid.length > 0 && valid.length === parsed.length) return valid;
    const invalid = parsed.find((line) => !valid.some((key) => key.line === line.trim()));
    const cause = explainSyntaxError(invalid ?? '');
    if (cause !== undefined) throw badInput(`${subject} ${cause.message}`, { fix: 'copy it from the .pub file again' });
    throw badInput(`${subject} is not a complete OpenSSH public key`, {
      fix: 'pass the content of the .pub file, such as "ssh-ed25519 AAAA… alice@laptop", not a path or a URL',
    });
  });
  return keys.filter((key, index) => keys.findIndex((other) => isSameGrant(key, other)) === index);
}

/** The comment has no effect on a login, so it is not compared. */
const isSameGrant = (a: PublicKey, b: PublicKey): boolean => a.fingerprint === b.fingerprint && a.options === b.options;

/** A blob is a list of length-prefixed fields that starts with the type (RFC 4253 §6.6). This finds a truncated key. */
function isWellFormed({ type, blob }: PublicKey): boolean {
  let offset = 0;
  while (offset + 4 <= blob.length) offset += 4 + blob.readUInt32BE(offset);
  const typeEnd = 4 + type.length;
  return offset === blob.length && offset > typeEnd && blob.toString('latin1', 4, typeEnd) === type;
}
