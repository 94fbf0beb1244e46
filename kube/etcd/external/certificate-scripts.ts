import { type Probe, type Script, sh } from '../../../lib/index.ts';
import { caFiles } from './paths.ts';

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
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

/** Installs the certificate from stdin together with the key that it was requested for. */
export const installCertificateScript = ({ certFile, keyFile, owner }: CertificateFiles): Script => sh`umask 077
cat >${certFile}.new || exit 1
key=$(openssl pkey -in ${keyFile}.new -pubout) || exit 1
[ "$key" = "$(openssl x509 -in ${certFile}.new -noout -pubkey)" ] || { echo 'the certificate does not match the private key' >&2; exit 1; }
chmod 0644 ${certFile}.new && chown ${owner}: ${keyFile}.new || exit 1
sync -d ${keyFile}.new ${certFile}.new
mv -f ${keyFile}.new ${keyFile} && mv -f ${certFile}.new ${certFile} || exit 1
${restoreSelinuxLabels([keyFile, certFile])}`;

export const setKeyOwnerScript = ({ keyFile, owner }: CertificateFiles): Script =>
  sh`chown ${owner}: ${keyFile} && chmod 0600 ${keyFile}`;

/** Generates a dedicated etcd CA that is valid for ten years. Only root can read its key. */
export const createCaScript = ({ certFile, keyFile }: Omit<CertificateFiles, 'owner'>): Script => sh`umask 077
${generateKey(`${keyFile}.new`)} || exit 1
{
  ${requestConfig('etcd-ca', 'x509_extensions=ca')}
  printf '%s\n' '[ca]' basicConstraints=critical,CA:true subjectKeyIdentifier=hash \
    keyUsage=critical,digitalSignature,keyCertSign,cRLSign
} | openssl req -x509 -new -sha256 -days 3650 -config /dev/stdin -key ${keyFile}.new -out ${certFile}.new || exit 1
chmod 0644 ${certFile}.new && sync -d ${keyFile}.new ${certFile}.new
mv -f ${keyFile}.new ${keyFile} && mv -f ${certFile}.new ${certFile} || exit 1
${restoreSelinuxLabels([keyFile, certFile])}`;

interface SigningRequest {
  readonly request: string;
  readonly sans: readonly string[];
  readonly usage: 'clientAuth' | 'serverAuth,clientAuth';
  readonly days: number;
}

/**
 * Signs a request with the CA of the probed host and leaves no files there. The names and usage given here override
 * those in the request.
 */
export function signingProbe({ request, sans, usage, days }: SigningRequest): Probe<string> {
  const names = sans.map((name) => (/^[\d.]+$/.test(name) ? `IP:${name}` : `DNS:${name}`));
  const extensions = [
    'basicConstraints=critical,CA:false',
    'keyUsage=critical,digitalSignature,keyEncipherment',
    `extendedKeyUsage=${usage}`,
    'subjectKeyIdentifier=hash',
    'authorityKeyIdentifier=keyid',
    ...(names.length === 0 ? [] : [`subjectAltName=${names.join(',')}`]),
  ];
  return {
    script: sh`printf '%s\n' ${extensions} | {
  exec 3<&0
  printf '%s\n' ${request.trim()} | openssl x509 -req -sha256 -days ${days} -set_serial "0x$(openssl rand -hex 16)" \
    -CA ${caFiles.certFile} -CAkey ${caFiles.keyFile} -extfile /dev/fd/3
} 2>/dev/null || { echo 'openssl could not sign the request' >&2; exit 1; }`,
    parse: (out) => out.toString('utf8'),
  };
}

const restoreSelinuxLabels = (paths: readonly string[]): Script =>
  sh`if command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled; then restorecon ${paths}; fi`;
