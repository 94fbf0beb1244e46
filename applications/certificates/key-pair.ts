// The two files of a certificate. `file` inspects and writes them, so they are as safe from links and partial writes.

import { file, KonvergeError, type PriorChanges, secretText } from '../../lib/index.ts';
import { generateKey } from './openssl.ts';

type File = ReturnType<typeof file>;
export type FileState = ReturnType<File['probe']['parse']>;

/** Resources that keep the owner and mode of each file. `key` also generates a missing key. */
export interface KeyPairFiles {
  readonly certificate: File;
  readonly key: File;
}

/** A file whose owner and group are root unless they are given. Without root, it belongs to the login user. */
function fileOfRoot(path: string, options: Parameters<typeof file>[1]): ReturnType<typeof file> {
  const { owner = 'root', group = 'root' } = options;
  const [asRoot, asUser] = [file(path, { ...options, owner, group }), file(path, options)];
  const select = ({ unprivilegedUid }: PriorChanges): typeof asRoot =>
    unprivilegedUid === undefined ? asRoot : asUser;
  return {
    ...asUser,
    diff: (state, prior) => select(prior).diff(state, prior),
    apply: (host, state, prior) => select(prior).apply(host, state, prior),
  };
}

export function keyPairFiles(path: string, key: string, owner?: string, group?: string): KeyPairFiles {
  // The probe of a file with a Secret never reads its content back.
  const initial = { content: secretText``, replace: false };
  const mode = group === undefined ? 0o600 : 0o640;
  return {
    certificate: fileOfRoot(path, { ...initial, mode: 0o644 }),
    // `validate` gets the private temporary file before it is renamed, so the key is generated into that.
    key: fileOfRoot(key, { ...initial, mode, owner, group, validate: generateKey }),
  };
}

/** Awaits the write of a file whose `validate` has openssl make the content. @throws CommandFailed */
export async function withOpensslError(action: string, write: Promise<void>): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!(error instanceof KonvergeError && error.message.startsWith('validation failed'))) throw error;
    const { said = '' } = error.details;
    throw new KonvergeError('CommandFailed', `cannot ${action}`, {
      said,
      fix: /space|quota/i.test(said) ? 'free space on that file system (df -h), then run again' : 'check openssl',
      touched: false,
    });
  }
}
