// The two files of a certificate. `file` inspects and writes them, so they are as safe from links and partial writes.

import { createPublicKey, hash, type KeyObject, type X509Certificate } from 'node:crypto';
import {
  file,
  KonvergeError,
  type PriorChanges,
  type Probe,
  refused,
  type Script,
  secretText,
  sh,
  type Writer,
} from '../../lib/index.ts';
import { generateKey, printPublicKey } from './openssl.ts';
import { unknownContentProbe } from './origin.ts';
import { parseCertificates, printCertificates } from './pem.ts';
import { joinSections, splitSections } from './sections.ts';

type File = ReturnType<typeof file>;
type FileState = ReturnType<File['probe']['parse']>;

/** Resources that keep the owner and mode of each file. `key` also generates a missing key. */
export interface KeyPairFiles {
  readonly certificate: File;
  readonly key: File;
}

export interface KeyPairState {
  readonly certificateFile: FileState;
  /** An empty file counts as absent. */
  readonly keyFile: FileState;
  /** The host's own certificate comes first. */
  readonly certificates: readonly X509Certificate[];
  /** Undefined if the key is missing or unreadable. */
  readonly publicKey: KeyObject | undefined;
  readonly hasOpenssl: boolean;
  readonly isKeyInCertificateFile: boolean;
  /** The file of the certificate holds something else, which konverge has not written. */
  readonly hasUnknownContent: boolean;
  /** The output of the checks that were passed to `keyPairProbe`. */
  readonly findings: string;
  /** The controller's time. */
  readonly now: number;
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

/** Generates a missing key, or sets the owner and mode of an existing one. @throws CommandFailed */
export async function applyKey(host: Writer, key: File, state: FileState, prior: PriorChanges): Promise<void> {
  try {
    await key.apply(host, state, prior);
  } catch (error) {
    if (!(error instanceof KonvergeError && error.message.startsWith('validation failed'))) throw error;
    const { said = '' } = error.details;
    throw new KonvergeError('CommandFailed', `cannot generate the key ${key.id}`, {
      said,
      fix: /space|quota/i.test(said) ? 'free space on that file system (df -h), then run again' : 'check openssl',
      touched: false,
    });
  }
}

const emptyChecksum = hash('sha256', '');

export function keyPairProbe({ certificate, key }: KeyPairFiles, checks: Script): Probe<KeyPairState> {
  const unknownContent = unknownContentProbe(certificate.id);
  const script = joinSections([
    certificate.probe.script,
    key.probe.script,
    printCertificates(certificate.id),
    sh`[ ! -f ${key.id} ] || ${printPublicKey(key.id)} 2>/dev/null || :`,
    sh`command -v openssl || :`,
    sh`[ ! -f ${certificate.id} ] || grep -l 'PRIVATE KEY-----' ${certificate.id} || :`,
    unknownContent.script,
    checks,
  ]);

  function parse(out: Buffer): KeyPairState {
    const [certificateFile, keyFile, pem = '', publicKey, openssl, combined, unknown = '', findings = ''] =
      splitSections(out);
    const keyState = key.probe.parse(Buffer.from(keyFile || 'absent\n'));
    return {
      certificateFile: certificate.probe.parse(Buffer.from(certificateFile || 'absent\n')),
      keyFile: keyState.type === 'file' && keyState.sha256 === emptyChecksum ? { type: 'absent' } : keyState,
      certificates: parseCertificates(pem),
      publicKey: publicKey ? createPublicKey(publicKey) : undefined,
      hasOpenssl: Boolean(openssl),
      isKeyInCertificateFile: Boolean(combined),
      hasUnknownContent: unknownContent.parse(Buffer.from(unknown)),
      findings,
      now: Date.now(),
    };
  }
  return { script, parse };
}

/** Refuses whatever a new certificate would destroy: a key, or a link that another program maintains. */
export function refuseKeyPair({ certificate, key }: KeyPairFiles, state: KeyPairState): KonvergeError | undefined {
  const fix = 'move it away, or use another path';
  const isIrregular = ({ type }: FileState): boolean => type !== 'absent' && type !== 'file';

  if (isIrregular(state.certificateFile))
    return refused(`${certificate.id} is a ${state.certificateFile.type}`, { fix });
  if (isIrregular(state.keyFile)) return refused(`${key.id} is a ${state.keyFile.type}`, { fix });
  if (state.isKeyInCertificateFile) return refused(`${certificate.id} holds a private key`, { fix });
  if (state.hasOpenssl && state.keyFile.type === 'file' && state.publicKey === undefined)
    return refused(`${key.id} is not a private key without a passphrase, and is never replaced`, { fix });
  return undefined;
}
