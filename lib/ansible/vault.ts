import { createDecipheriv, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto';
import { parse } from 'node:path';
import { readInputFile } from '../core/input-file.ts';
import type { TextProblem } from '../core/text.ts';
import type { VaultDecryptor } from '../inventory/decryption.ts';
import type { Environment } from '../secrets/identity.ts';
import { type AnsibleConfig, expandPath, splitList } from './config.ts';
import { isScript, runScript } from './run-script.ts';

interface Envelope {
  readonly salt: Buffer;
  readonly hmac: Buffer;
  readonly ciphertext: Buffer;
}

const fromHex = (text: string): Buffer | undefined =>
  text.length % 2 === 0 && /^[\da-f]+$/i.test(text) ? Buffer.from(text, 'hex') : undefined;

/** Formats 1.1 and 1.2 have a header line, and then three lines of hex that are encoded as hex again. */
function parseEnvelope(text: string): Envelope | undefined {
  const [header = '', ...lines] = text.trim().split('\n');
  if (!/^\$ANSIBLE_VAULT;1\.[12];AES256(?:;|\s*$)/.test(header)) return undefined;
  const body = fromHex(lines.map((line) => line.trim()).join(''));
  const [salt, hmac, ciphertext] = body?.toString('latin1').split('\n', 3).map(fromHex) ?? [];
  return salt && hmac?.length === 32 && ciphertext && ciphertext.length % 16 === 0
    ? { salt, hmac, ciphertext }
    : undefined;
}

/** Returns undefined if the password is wrong or the data was changed. */
function decrypt({ salt, hmac, ciphertext }: Envelope, password: Buffer): Buffer | undefined {
  const keys = pbkdf2Sync(password, salt, 10_000, 80, 'sha256');
  if (!timingSafeEqual(createHmac('sha256', keys.subarray(32, 64)).update(ciphertext).digest(), hmac)) return undefined;
  const padded = createDecipheriv('aes-256-ctr', keys.subarray(0, 32), keys.subarray(64)).update(ciphertext);
  return padded.subarray(0, padded.length - (padded.at(-1) ?? 0));
}

interface Identity {
  readonly label: string;
  readonly path: string;
}

function listIdentities(config: AnsibleConfig, folder: string, env: Environment): readonly Identity[] {
  const file = config('vaultPasswordFile');
  const listed = splitList(config('vaultIdentities')).flatMap((entry) => {
    const [, label = 'default', source = ''] = /^(?:([^@]*)@)?(.*)$/s.exec(entry) ?? [];
    return source === 'prompt' ? [] : [{ label, path: expandPath(source, folder, env) }];
  });
  return file === undefined ? listed : [...listed, { label: 'default', path: expandPath(file.text, file.folder, env) }];
}

/** As in Ansible, a file loses the whitespace at both ends, and the output of a script only the line breaks. */
export function readPassword(path: string, folder: string, args: readonly string[] = []): Buffer | TextProblem {
  const content = readInputFile(path);
  if (!Buffer.isBuffer(content)) return content;
  if (!isScript(path, content)) return trim(content, ' \t\r\n\v\f');
  const output = runScript(path, args, folder);
  return Buffer.isBuffer(output) ? trim(output, '\r\n') : output;
}

function trim(bytes: Buffer, characters: string): Buffer {
  const isKept = (byte: number): boolean => !characters.includes(String.fromCodePoint(byte));
  return bytes.subarray(bytes.findIndex(isKept), bytes.findLastIndex(isKept) + 1);
}

/** Creates a decryptor that tries Ansible's passwords in order. Each is read once, when it is first needed. */
export function createVaultDecryptor(config: AnsibleConfig, folder: string, env: Environment): VaultDecryptor {
  const passwords = new Map<string, Buffer | TextProblem>();
  const results = new Map<string, Buffer | TextProblem>();
  const open: VaultDecryptor = (text) => {
    const envelope = parseEnvelope(text);
    if (envelope === undefined)
      return { problem: 'is not valid ansible-vault data', fix: 'restore it; it is damaged or truncated' };
    const failures: string[] = [];
    for (const identity of listIdentities(config, folder, env)) {
      const args = parse(identity.path).name.endsWith('-client') ? ['--vault-id', identity.label] : [];
      const password = passwords.getOrInsertComputed(JSON.stringify(identity), () =>
        readPassword(identity.path, folder, args),
      );
      const plaintext = Buffer.isBuffer(password) ? decrypt(envelope, password) : undefined;
      if (plaintext !== undefined) return plaintext;
      const reason = Buffer.isBuffer(password) ? 'does not decrypt it' : password.problem;
      failures.push(`the password file ${identity.path} ${reason}`);
    }
    return {
      problem: `is encrypted with ansible-vault, but ${failures.join(', and ') || 'no password file is set'}`,
      fix: 'set ANSIBLE_VAULT_PASSWORD_FILE, or vault_password_file in ansible.cfg, to a file or script with its password',
    };
  };
  return (text) => results.getOrInsertComputed(text, () => open(text));
}
