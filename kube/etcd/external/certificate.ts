import { X509Certificate } from 'node:crypto';
import { type Change, type Context, type Probe, type Resource, type Script, sh } from '../../../lib/index.ts';
import { formatCount, sections } from '../../../lib/internal.ts';
import {
  type CertificateFiles,
  createRequestScript,
  installCertificateScript,
  setKeyOwnerScript,
} from './certificate-scripts.ts';

interface CertificateSpec {
  /** The subject's common name. */
  readonly name: string;
  /** Subject alternative names: DNS names and IPv4 addresses. */
  readonly sans: readonly string[];
  /** The CA certificate in PEM format, or undefined in a dry run if the CA does not exist yet. */
  readonly authority: string | undefined;
  /** The certificate is reissued when fewer than this many days remain. */
  readonly renewBelow: number;
  /** A certificate in PEM format that is replaced even if it is valid. */
  readonly replace?: string | undefined;
}

interface CertificateState {
  /** Undefined if the certificate is missing or unreadable. */
  readonly pem: string | undefined;
  /** Whether the private key exists and matches the certificate. */
  readonly keyFits: boolean;
  /** Mode and owner of the key, such as `600 etcd`. Empty if there is no key. */
  readonly keyMode: string;
  /** The host's current time. */
  readonly now: Date;
}

const msPerDay = 86_400_000;

/**
 * Ensures a certificate from the given CA, with exactly the given names and enough validity left. The private key is
 * generated on the host and never leaves it. `sign` turns a PEM request into a PEM certificate.
 */
export function signedCertificate(
  files: CertificateFiles,
  spec: CertificateSpec,
  sign: (request: string) => Promise<string>,
): Resource<CertificateState> {
  return {
    kind: 'certificate',
    id: files.certFile,
    probe: certificateProbe(files),
    diff: (state) => diffCertificate(state, spec, files.owner),
    async apply(host, state) {
      if (reasonToIssue(state, spec) === undefined) {
        await host.run(setKeyOwnerScript(files), { what: `set mode of ${files.keyFile}` });
        return;
      }
      const request = await host.run(createRequestScript(files, spec.name), {
        what: `generate a key and certificate request for ${spec.name}`,
      });
      const signed = await sign(request.stdout.toString('utf8'));
      await host.run(installCertificateScript(files), { stdin: signed, what: `install ${files.certFile}` });
    },
  };
}

/** Returns the certificate that a forced renewal replaces: the one that the host has now. */
export const readCertificateToReplace = async (
  { read }: Pick<Context, 'read'>,
  files: CertificateFiles,
  force: boolean | undefined,
): Promise<string | undefined> => (force === true ? (await read(certificateProbe(files))).pem : undefined);

function certificateProbe({ certFile, keyFile }: CertificateFiles): Probe<CertificateState> {
  return sections(
    'etcd-certificate',
    {
      now: sh`date +%s`,
      keyMode: sh`[ ! -e ${keyFile} ] || stat -c '%a %U' ${keyFile}`,
      ...keyPairSections(certFile, keyFile),
    },
    (output) => ({
      pem: parseCertificate(output('certificate'))?.toString(),
      keyFits: output('keyFits') !== '',
      keyMode: output('keyMode').trim(),
      now: new Date(Number(/^\d+$/m.exec(output('now'))?.[0] ?? 0) * 1000),
    }),
  );
}

/** The last sections of a probe: whether the key matches the certificate, and the certificate if there is one. */
export const keyPairSections = (certFile: string, keyFile: string): Record<'keyFits' | 'certificate', Script> => ({
  keyFits: sh`[ -s ${certFile} ] || exit 0
key=$(openssl pkey -in ${keyFile} -pubout 2>/dev/null) && [ "$key" = "$(openssl x509 -in ${certFile} -noout -pubkey 2>/dev/null)" ] &&
  echo yes`,
  certificate: sh`cat ${certFile}`,
});

/** Returns the first certificate in `text`, or undefined if there is no valid one. */
export function parseCertificate(text: string): X509Certificate | undefined {
  const [pem] = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.exec(text) ?? [];
  try {
    return pem === undefined ? undefined : new X509Certificate(pem);
  } catch {
    // The file is truncated or corrupt.
    return undefined;
  }
}

function diffCertificate(state: CertificateState, spec: CertificateSpec, owner: string): readonly Change[] {
  const reason = reasonToIssue(state, spec);
  if (reason !== undefined) {
    const names = [...new Set([spec.name, ...spec.sans])].join(', ');
    if (reason === 'missing') return [{ path: `issue a certificate for ${names}` }];
    return [{ path: `reissue the certificate for ${names} (${reason})` }];
  }
  const mode = `600 ${owner}`;
  return state.keyMode === mode ? [] : [{ path: 'key mode', from: state.keyMode, to: mode }];
}

function reasonToIssue(
  { pem, keyFits, now }: CertificateState,
  { sans, authority, renewBelow, replace }: CertificateSpec,
): string | undefined {
  if (pem === undefined) return 'missing';
  const certificate = new X509Certificate(pem);
  if (authority === undefined || !isIssuedBy(certificate, authority)) return 'issued by another CA';
  if (!keyFits) return 'private key is missing or does not match';
  const names = listAltNames(certificate);
  if (names.toSorted().join() !== [...new Set(sans)].toSorted().join())
    return `currently valid for ${names.join(', ') || 'no name'}`;
  if (pem === replace) return 'forced';
  const days = Math.floor((new Date(certificate.validTo).getTime() - now.getTime()) / msPerDay);
  return days < renewBelow ? `${formatCount(days, 'day')} left` : undefined;
}

function isIssuedBy(certificate: X509Certificate, authority: string): boolean {
  const ca = new X509Certificate(authority);
  return certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
}

const listAltNames = ({ subjectAltName = '' }: X509Certificate): readonly string[] =>
  subjectAltName
    .split(', ')
    .map((name) => name.replace(/^(DNS|IP Address):/, ''))
    .filter((name) => name !== '');
