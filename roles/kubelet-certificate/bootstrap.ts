import { X509Certificate } from 'node:crypto';
import { stringify } from 'yaml';
import {
  type Change,
  type Probe,
  type Resource,
  reveal,
  type Secret,
  scaledTimeout,
  secret,
  sh,
} from '../../lib/index.ts';
import { bootstrapConf, kubeletClientFile, kubeletConf } from '../../lib/kubernetes/internal.ts';

export interface KubeletClient {
  /** by the host's own clock */
  readonly now: Date;
  /** undefined = it has none that can be read */
  readonly until: Date | undefined;
  /** kubelet.conf names the file that the kubelet renews, and does not hold a copy that nobody renews */
  readonly followed: boolean;
}

/** What the kubelet shows to the API; the key in the same file is not read. */
export const kubeletClientProbe: Probe<KubeletClient> = {
  script: sh`echo "now $(date +%s)"
grep -q ${`client-certificate: ${kubeletClientFile}`} ${kubeletConf} 2>/dev/null && echo followed
sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' ${kubeletClientFile} 2>/dev/null
exit 0`,
  parse(out) {
    const text = out.toString('utf8');
    const [pem] = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.exec(text) ?? [];
    return {
      now: new Date(Number(/^now (\d+)/.exec(text)?.[1]) * 1000),
      until: pem === undefined ? undefined : new Date(new X509Certificate(pem).validTo),
      followed: /^followed$/m.test(text),
    };
  },
};

/** Whether the kubelet is locked out: no certificate, or one that has expired while the machine was off. */
export const isLockedOut = ({ now, until }: KubeletClient): boolean => until === undefined || until < now;

export const diffKubeletClient = (client: KubeletClient): readonly Change[] =>
  isLockedOut(client)
    ? [
        {
          path: kubeletClientFile,
          from: client.until === undefined ? 'none' : `expired ${client.until.toISOString()}`,
          to: 'new',
        },
      ]
    : [];

export interface BootstrapCredentials {
  /** `https://k8s-api.example:8443` */
  readonly server: string;
  readonly token: Secret<string>;
}

/**
 * The kubelet has a certificate that is good. It is introduced to the API as when it joined, by a token that lives minutes, and asks for
 * a new certificate itself; no CA key is touched. `introduction` undefined: under `--check` there is no token.
 */
export function kubeletBootstrapped(
  name: string,
  introduction: BootstrapCredentials | undefined,
): Resource<KubeletClient> {
  return {
    kind: 'kubelet-certificate',
    id: name,
    probe: kubeletClientProbe,
    diff: diffKubeletClient,
    async apply(host) {
      if (introduction === undefined) return;
      await host.run(introduce, {
        stdin: bootstrapFile(introduction),
        what: `new certificate for ${name}`,
        timeout: 180,
      });
    },
  };
}

function bootstrapFile({ server, token }: BootstrapCredentials): Secret<string> {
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

// The old files are moved away, not read: a kubelet that finds one that it can parse may go on with it.
const introduce = sh`umask 077
cat >${bootstrapConf} || exit 1
trap 'rm -f ${bootstrapConf}' EXIT
systemctl stop kubelet
rm -f ${kubeletClientFile}
mv -f ${kubeletConf} ${`${kubeletConf}.expired`} 2>/dev/null
systemctl start kubelet || exit 1
n=0
until [ -s ${kubeletClientFile} ] && [ -s ${kubeletConf} ]; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(60)} ] || { journalctl -u kubelet -n 20 --no-pager >&2; exit 1; }
  sleep 2
done
rm -f ${`${kubeletConf}.expired`}`;
