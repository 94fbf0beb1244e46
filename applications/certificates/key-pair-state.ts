// Reads the two files of a certificate. The probes of several certificates share most of their processes.

import { createPublicKey, hash, type KeyObject, type X509Certificate } from 'node:crypto';
import {
  batchable,
  type KonvergeError,
  lines,
  type Probe,
  type ProbeBatch,
  refused,
  type Script,
  sh,
} from '../../lib/index.ts';
import type { FileState, KeyPairFiles } from './key-pair.ts';
import { printPublicKey } from './openssl.ts';
import { unknownContentProbe } from './origin.ts';
import { parseCertificates, printCertificates } from './pem.ts';
import { endSection, formatSections, joinSections, splitSections } from './sections.ts';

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

interface Question extends KeyPairFiles {
  readonly unknownContent: Script;
  readonly checks: Script;
}

const keyEnd = 'PRIVATE KEY-----';
const printOpenssl = sh`command -v openssl || :`;
const printKeyIfReadable = (path: string): Script => sh`[ ! -f ${path} ] || ${printPublicKey(path)} 2>/dev/null || :`;

const probeScript = batchable<Question>(
  ({ certificate, key, unknownContent, checks }) =>
    joinSections([
      certificate.probe.script,
      key.probe.script,
      printCertificates(certificate.id),
      printKeyIfReadable(key.id),
      printOpenssl,
      sh`[ ! -f ${certificate.id} ] || grep -l ${keyEnd} ${certificate.id} || :`,
      unknownContent,
      checks,
    ]),
  askAll,
);

/** It answers only for files that are missing or hold certificates without a key. The others are probed alone. */
function askAll(questions: readonly Question[]): ProbeBatch {
  const fileScripts = questions.flatMap(({ certificate, key }) => [certificate.probe.script, key.probe.script]);
  const files = fileScripts[0]?.kind?.(fileScripts);
  const assertNoKey = sh`set --
for path in ${questions.map(({ certificate }) => certificate.id)}; do [ ! -f "$path" ] || set -- "$@" "$path"; done
! grep -qs ${keyEnd} /dev/null "$@"`;
  const ownParts = questions.map(({ certificate, key, checks }) =>
    lines(
      sh`${printCertificates(certificate.id)} || exit`,
      endSection(),
      printKeyIfReadable(key.id),
      endSection(),
      joinSections([checks]),
    ),
  );

  return {
    script: lines(joinSections([assertNoKey, printOpenssl, files?.script ?? sh`:`]), ...ownParts),
    answers(output) {
      const [, openssl = '', listing = '', ...parts] = splitSections(output);
      const states = files?.answers(Buffer.from(listing));
      if (states === undefined || parts.length !== 3 * questions.length + 1) return undefined;

      return questions.map(({ certificate }, i) => {
        const [certificateFile, keyFile] = states.slice(2 * i, 2 * i + 2);
        const [pem = '', publicKey = '', findings = ''] = parts.slice(3 * i, 3 * i + 3);
        if (certificateFile === undefined || keyFile === undefined) return undefined;
        if (parseCertificates(pem).length === 0 && certificate.probe.parse(certificateFile).type !== 'absent')
          return undefined;
        return formatSections([
          certificateFile.toString(),
          keyFile.toString(),
          pem,
          publicKey,
          openssl,
          '',
          '',
          findings,
        ]);
      });
    },
  };
}

const emptyChecksum = hash('sha256', '');

export function keyPairProbe({ certificate, key }: KeyPairFiles, checks: Script): Probe<KeyPairState> {
  const unknownContent = unknownContentProbe(certificate.id);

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
  return { script: probeScript({ certificate, key, unknownContent: unknownContent.script, checks }), parse };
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
