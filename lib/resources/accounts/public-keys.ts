import { createHash } from 'node:crypto';
import { explainSyntaxError } from '../../core/characters.ts';
import { badInput } from '../../core/errors.ts';
import { checkHostData } from '../../core/host-data.ts';
import { normalizeText } from '../../core/text.ts';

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

export const isBlankOrComment = (line: string): boolean => /^\s*(#|$)/.test(line);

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
  checkHostData(`${title}: a key`, texts);
  const keys = texts.flatMap((text, index) => parseKeyText(`${title}: key ${index + 1}`, text));
  return keys.filter((key, index) => keys.findIndex((other) => isSameGrant(key, other)) === index);
}

export type KeyId = Pick<PublicKey, 'fingerprint'>;

/** Like `parsePublicKeys`, but a text may also be a fingerprint. */
export function parseFingerprints(title: string, texts: readonly string[]): readonly KeyId[] {
  checkHostData(`${title}: a key`, texts);
  return texts.flatMap((text, index): readonly KeyId[] =>
    /^SHA256:[A-Za-z0-9+/]{43}$/.test(text)
      ? [{ fingerprint: text }]
      : parseKeyText(`${title}: key ${index + 1}`, text),
  );
}

function parseKeyText(subject: string, text: string): readonly PublicKey[] {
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
}

/** The comment has no effect on a login, so it is not compared. */
export const isSameGrant = (a: PublicKey, b: PublicKey): boolean =>
  a.fingerprint === b.fingerprint && a.options === b.options;

/** A blob is a list of length-prefixed fields that starts with the type (RFC 4253 §6.6). This finds a truncated key. */
function isWellFormed({ type, blob }: PublicKey): boolean {
  let offset = 0;
  while (offset + 4 <= blob.length) offset += 4 + blob.readUInt32BE(offset);
  const typeEnd = 4 + type.length;
  return offset === blob.length && offset > typeEnd && blob.toString('latin1', 4, typeEnd) === type;
}
