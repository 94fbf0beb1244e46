import { X509Certificate } from 'node:crypto';
import { type Change, type Context, type Probe, type Resource, type Script, sh } from '../../../lib/index.ts';
import { formatCount, sections } from '../../../lib/internal.ts';
import { findCertificates } from '../../certificates/pem.ts';
import { caFiles } from './paths.ts';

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
    traits: { rewrites: [files.certFile] },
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
      ...keyPairSections({ certFile, keyFile }),
    },
    (output) => ({
      pem: parseCertificate(output('certificate'))?.toString(),
      keyFits: output('keyFits') !== '',
      keyMode: output('keyMode').trim(),
      now: new Date(Number(/^\d+$/m.exec(output('now'))?.[0] ?? 0) * 1000),
    }),
  );
}

/** Succeeds if the key matches the certificate. It sets `$key`. */
export const checkKeyFits = ({ certFile, keyFile }: KeyPairFiles): Script =>
  sh`key=$(openssl pkey -in ${keyFile} -pubout 2>/dev/null) && [ "$key" = "$(openssl x509 -in ${certFile} -noout -pubkey 2>/dev/null)" ]`;

/** The last sections of a probe: whether the key matches the certificate, and the certificate if there is one. */
const keyPairSections = ({ certFile, keyFile }: KeyPairFiles): Record<'keyFits' | 'certificate', Script> => ({
  keyFits: sh`[ -s ${certFile} ] || exit 0
${checkKeyFits({ certFile, keyFile })} &&
  echo yes`,
  certificate: sh`cat ${certFile}`,
});

/** Returns the first certificate in `text`, or undefined if there is no valid one. */
export function parseCertificate(text: string): X509Certificate | undefined {
  const [pem] = findCertificates(text);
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
  const days = Math.floor((certificate.validToDate.getTime() - now.getTime()) / msPerDay);
  return days < renewBelow ? `${formatCount(days, 'day')} left` : undefined;
}

function isIssuedBy(certificate: X509Certificate, authority: string): boolean {
  const ca = new X509Certificate(authority);
  return certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
}

export const listAltNames = ({ subjectAltName = '' }: X509Certificate): readonly string[] =>
  subjectAltName
    .split(', ')
    .map((name) => name.replace(/^(DNS|IP Address):/, ''))
    .filter((name) => name !== '');

export interface KeyPairFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface CertificateFiles extends KeyPairFiles {
  /** Owner of the private key. No other user can read it. */
  readonly owner: string;
}

// Uses SEC 1 format: kubeadm 1.20 cannot copy a PKCS #8 key to a joining node ("unknown data found in Secret entry").
const generateKey = (path: string): Script => sh`openssl ecparam -name prime256v1 -genkey -noout -out ${path}`;

// A complete configuration, because the system's openssl.cnf may be missing or add unwanted fields.
const requestConfig = (name: string, extraLine: string): Script =>
  sh`printf '%s\n' '[req]' prompt=no distinguished_name=dn ${extraLine} '[dn]' ${`CN=${name}`}`;

/** Generates a private key as `KEY.new` and prints a certificate request for it. */
export const createRequestScript = ({ keyFile }: CertificateFiles, name: string): Script => sh`umask 077
${generateKey(`${keyFile}.new`)} || exit 1
${requestConfig(name, '')} | openssl req -new -sha256 -config /dev/stdin -key ${keyFile}.new`;

/** Names the login group, because uutils' `chown USER:` does not set it. */
const giveToUser = (user: string, path: string): Script => sh`chown ${user}:"$(id -g ${user})" ${path}`;

/** Installs the certificate from stdin together with the key that it was requested for. */
export const installCertificateScript = ({ certFile, keyFile, owner }: CertificateFiles): Script => sh`umask 077
cat >${certFile}.new || exit 1
key=$(openssl pkey -in ${keyFile}.new -pubout) || exit 1
[ "$key" = "$(openssl x509 -in ${certFile}.new -noout -pubkey)" ] || { echo 'the certificate does not match the private key' >&2; exit 1; }
chmod 0644 ${certFile}.new && ${giveToUser(owner, `${keyFile}.new`)} || exit 1
sync -d ${keyFile}.new ${certFile}.new
mv -f ${keyFile}.new ${keyFile} && mv -f ${certFile}.new ${certFile} || exit 1
${restoreSelinuxLabels([keyFile, certFile])}`;

const setKeyOwnerScript = ({ keyFile, owner }: CertificateFiles): Script =>
  sh`${giveToUser(owner, keyFile)} && chmod 0600 ${keyFile}`;

export const defaultCaDays = 3650;

/** Generates a dedicated etcd CA. Only root can read its key. */
export const createCaScript = ({ certFile, keyFile }: KeyPairFiles, days = defaultCaDays): Script => sh`umask 077
${generateKey(`${keyFile}.new`)} || exit 1
{
  ${requestConfig('etcd-ca', 'x509_extensions=ca')}
  printf '%s\n' '[ca]' basicConstraints=critical,CA:true subjectKeyIdentifier=hash \
    keyUsage=critical,digitalSignature,keyCertSign,cRLSign
} | openssl req -x509 -new -sha256 -days ${days} -config /dev/stdin -key ${keyFile}.new -out ${certFile}.new || exit 1
chmod 0644 ${certFile}.new && sync -d ${keyFile}.new ${certFile}.new
mv -f ${keyFile}.new ${keyFile} && mv -f ${certFile}.new ${certFile} || exit 1
${restoreSelinuxLabels([keyFile, certFile])}`;

export interface SigningTerms {
  readonly sans: readonly string[];
  readonly usage: 'clientAuth' | 'serverAuth,clientAuth';
  readonly days: number;
  /** Default: the CA in use. */
  readonly ca?: KeyPairFiles | undefined;
}

/**
 * Prints the certificate for a request in PEM format, and leaves no files. The names and usage given here override those in
 * the request.
 */
export function signScript(request: string | Script, { sans, usage, days, ca = caFiles }: SigningTerms): Script {
  const names = sans.map((name) => (/^[\d.]+$/.test(name) ? `IP:${name}` : `DNS:${name}`));
  const extensions = [
    'basicConstraints=critical,CA:false',
    'keyUsage=critical,digitalSignature,keyEncipherment',
    `extendedKeyUsage=${usage}`,
    'subjectKeyIdentifier=hash',
    'authorityKeyIdentifier=keyid',
    ...(names.length === 0 ? [] : [`subjectAltName=${names.join(',')}`]),
  ];
  return sh`printf '%s\n' ${extensions} | {
  exec 3<&0
  printf '%s\n' ${request} | openssl x509 -req -sha256 -days ${days} -set_serial "0x$(openssl rand -hex 16)" \
    -CA ${ca.certFile} -CAkey ${ca.keyFile} -extfile /dev/fd/3
} 2>/dev/null || { echo 'openssl could not sign the request' >&2; exit 1; }`;
}

/** Signs a request with a CA of the probed host. */
export const signingProbe = ({ request, ...terms }: SigningTerms & { readonly request: string }): Probe<string> => ({
  script: signScript(request.trim(), terms),
  parse: (out) => out.toString('utf8'),
});

const restoreSelinuxLabels = (paths: readonly string[]): Script =>
  sh`if command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled; then restorecon ${paths}; fi`;

/** The state of the etcd CA on one host. */
export interface CaState {
  /** The CA certificate in PEM format, or undefined if there is none. */
  readonly pem: string | undefined;
  /** Whether the host has the matching private key and can therefore sign. */
  readonly signs: boolean;
}

export const caProbe = (files: KeyPairFiles): Probe<CaState> =>
  sections('etcd-ca', keyPairSections(files), (output) => ({
    pem: parseCertificate(output('certificate'))?.toString(),
    signs: output('keyFits') !== '',
  }));

export const etcdCaProbe: Probe<CaState> = caProbe(caFiles);
