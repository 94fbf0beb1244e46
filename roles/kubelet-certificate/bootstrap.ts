import { stringify } from 'yaml';
import { checkKubeletHealth } from '../../kube/api/kubectl.ts';
import { readExpiry } from '../../kube/certificates/pem.ts';
import { defineRewrite } from '../../kube/host/edit-files.ts';
import { bootstrapConf, caFile, kubeletClientFile, kubeletConf } from '../../kube/paths.ts';
import {
  type Change,
  command,
  type Probe,
  type Resource,
  reveal,
  type Script,
  type Secret,
  secret,
  sh,
} from '../../lib/index.ts';
import { poll, sections } from '../../lib/internal.ts';

export interface KubeletClient {
  /** The host's current time. */
  readonly now: Date;
  /** The expiry date, or undefined if the certificate is missing or unreadable. */
  readonly expires: Date | undefined;
  /** Whether kubelet.conf has a certificate that is never renewed, instead of the path of the rotated one. */
  readonly embedsCertificate: boolean;
}

const embedsCertificate = sh`grep -qs 'client-certificate-data: ' ${kubeletConf}`;

const referToRotatedFile = sh`${defineRewrite}
rewrite ${kubeletConf} sed -e ${`s|client-certificate-data: .*|client-certificate: ${kubeletClientFile}|`} -e ${`s|client-key-data: .*|client-key: ${kubeletClientFile}|`} ${kubeletConf}`;

/**
 * The running kubelet already uses the rotated certificate, so it needs no restart. It reads kubelet.conf only when it
 * starts, and would then fail on an expired copy.
 */
export const rotatedCertificateInUse: Resource<unknown> = command(kubeletConf, {
  what: `replace the embedded certificate with ${kubeletClientFile}`,
  unless: sh`! ${embedsCertificate}`,
  run: referToRotatedFile,
});

/** Reads the kubelet's client certificate, but not the key in the same file. */
export const kubeletClientProbe: Probe<KubeletClient> = sections(
  'kubelet-client',
  {
    now: sh`date +%s`,
    embedded: sh`! ${embedsCertificate} || echo yes`,
    certificate: sh`sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' ${kubeletClientFile} 2>/dev/null || :`,
  },
  (output) => ({
    now: new Date(Number(output('now')) * 1000),
    expires: readExpiry(output('certificate')),
    embedsCertificate: output('embedded') !== '',
  }),
);

/** Whether the certificate is missing or has expired, for example while the machine was powered off. */
export const isLockedOut = ({ now, expires }: KubeletClient): boolean => expires === undefined || expires < now;

function diffKubeletClient(client: KubeletClient): readonly Change[] {
  const from = client.expires === undefined ? 'missing' : `expired ${client.expires.toISOString()}`;
  return isLockedOut(client) ? [{ path: kubeletClientFile, from, to: 'reissued' }] : [];
}

interface BootstrapCredentials {
  /** The URL of the API endpoint. */
  readonly server: string;
  readonly token: Secret<string>;
}

/**
 * Repeats the kubelet's TLS bootstrap with a short-lived token, so that it requests a new certificate. No CA key is
 * needed. `credentials` is undefined in a dry run, which creates no token.
 */
export function kubeletBootstrapped(
  name: string,
  credentials: BootstrapCredentials | undefined,
): Resource<KubeletClient> {
  return {
    kind: 'kubelet-certificate',
    id: name,
    probe: kubeletClientProbe,
    diff: diffKubeletClient,
    async apply(host) {
      if (credentials === undefined) return;
      await host.run(bootstrapScript, {
        stdin: bootstrapKubeconfig(credentials),
        what: `bootstrap a new kubelet certificate for ${name}`,
        timeout: 180,
      });
    },
  };
}

function bootstrapKubeconfig({ server, token }: BootstrapCredentials): Secret<string> {
  const name = 'bootstrap';
  return secret(
    stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster: { server, 'certificate-authority': '/etc/kubernetes/pki/ca.crt' } }],
      users: [{ name, user: { token: reveal(token) } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      'current-context': name,
    }),
  );
}

const awaitKubelet = (until: Script, seconds: number): Script =>
  sh`${poll(until, { seconds, every: 2 })} || { journalctl -u kubelet -n 20 --no-pager >&2; exit 1; }`;

// Remove the old files first: the kubelet may keep using any that it can still parse.
const bootstrapScript = sh`umask 077
cat >${bootstrapConf} || exit 1
trap 'rm -f ${bootstrapConf}' EXIT
systemctl stop kubelet
rm -f ${kubeletClientFile}
mv -f ${kubeletConf} ${`${kubeletConf}.expired`} 2>/dev/null
systemctl start kubelet || exit 1
${awaitKubelet(sh`[ -s ${kubeletClientFile} ] && [ -s ${kubeletConf} ]`, 125)}
rm -f ${`${kubeletConf}.expired`}`;

const caKey = '/etc/kubernetes/pki/ca.key';

/** Checks for the cluster CA's key, which a control-plane node has unless the CA is external. */
export const hasCaKeyProbe: Probe<boolean> = {
  script: sh`[ ! -s ${caKey} ] || echo yes`,
  parse: (out) => out.toString('utf8').trim() === 'yes',
};

/** Signs a kubelet client certificate with the local CA. It does not use the API server, which this kubelet starts. */
export const locallySignedCertificate = (name: string): Resource<KubeletClient> => ({
  kind: 'kubelet-certificate',
  id: name,
  probe: kubeletClientProbe,
  diff: diffKubeletClient,
  async apply(host) {
    await host.run(signScript(name), { what: `sign a new kubelet certificate for ${name}`, timeout: 240 });
  },
});

// Write a dated file and link `current` to it, as the kubelet does. It cannot rotate a regular file.
const signScript = (name: string) => sh`umask 077
d=$(mktemp -d /run/konverge-kubelet.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
openssl ecparam -name prime256v1 -genkey -noout -out "$d/key" || exit 1
printf '%s\n' '[req]' prompt=no distinguished_name=dn '[dn]' O=system:nodes ${`CN=system:node:${name}`} >"$d/request"
printf '%s\n' keyUsage=critical,digitalSignature extendedKeyUsage=clientAuth >"$d/usage"
openssl req -new -sha256 -config "$d/request" -key "$d/key" -out "$d/csr" &&
  openssl x509 -req -sha256 -days 365 -set_serial "0x$(openssl rand -hex 16)" -CA ${caFile} -CAkey ${caKey} \
    -extfile "$d/usage" -in "$d/csr" -out "$d/crt" 2>/dev/null || { echo 'openssl could not sign the kubelet certificate' >&2; exit 1; }
current=${kubeletClientFile}
new=\${current%current.pem}$(date -u +%Y-%m-%d-%H-%M-%S).pem
mkdir -p "\${current%/*}" && cat "$d/crt" "$d/key" >"$new" && ln -sfn "$new" "$current.new" && mv -fT "$current.new" "$current" || exit 1
${referToRotatedFile} || exit 1
systemctl restart kubelet || exit 1
${awaitKubelet(checkKubeletHealth, 180)}`;
