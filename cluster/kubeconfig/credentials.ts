import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { adminConf } from '../../kube/paths.ts';
import { type Probe, type Secret, secret, sh } from '../../lib/index.ts';

/** The values are base64, as in a kubeconfig. */
export interface Credentials {
  readonly authority: string;
  readonly certificate: string;
  readonly key: Secret<string>;
  readonly expires: Date;
  /** The API server's serving certificate. */
  readonly serving: X509Certificate;
}

/** The reason why a node has no usable credentials. It never quotes the file. */
export interface Unusable {
  readonly problem: string;
  readonly fix?: string;
}

const servingFile = '/etc/kubernetes/pki/apiserver.crt';
const separator = '\n# serving certificate\n';

export const adminCredentials: Probe<Credentials | Unusable> = {
  script: sh`cat ${adminConf} 2>/dev/null; printf %s ${separator}; cat ${servingFile} 2>/dev/null; exit 0`,
  parse(out) {
    const [config = '', serving = ''] = out.toString('utf8').split(separator);
    return parseCredentials(config, serving);
  },
};

const data = z.base64().min(1);
const kubeadmConfig = z.object({
  clusters: z.tuple([z.object({ cluster: z.object({ 'certificate-authority-data': data }) })]),
  users: z.tuple([z.object({ user: z.object({ 'client-certificate-data': data, 'client-key-data': data }) })]),
});

function parseCredentials(config: string, servingPem: string): Credentials | Unusable {
  if (config.trim() === '') return { problem: `${adminConf} is missing or empty: the node has not joined a cluster` };
  const parsed = kubeadmConfig.safeParse(attempt(() => parseDocument(config, { logLevel: 'silent' }).toJS()));
  if (!parsed.success) return { problem: `${adminConf} is not one cluster and one user with embedded certificates` };
  const [{ cluster }] = parsed.data.clusters;
  const [{ user }] = parsed.data.users;
  const certificate = user['client-certificate-data'];
  const client = attempt(() => new X509Certificate(Buffer.from(certificate, 'base64')));
  if (client === undefined) return { problem: `the client certificate in ${adminConf} cannot be parsed` };
  const serving = attempt(() => new X509Certificate(servingPem));
  if (serving === undefined) return { problem: `${servingFile} is missing or cannot be parsed` };
  const authority = cluster['certificate-authority-data'];
  return { authority, certificate, key: secret(user['client-key-data']), expires: new Date(client.validTo), serving };
}

/** Drops the error, whose message may quote the input. */
export function attempt<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}

/** Returns the first name or address for which the certificate is valid. */
export function findCertifiedName(certificate: X509Certificate, names: readonly string[]): string | undefined {
  return names.find(
    (name) =>
      (isIP(name) === 0 ? certificate.checkHost(name, { subject: 'never' }) : certificate.checkIP(name)) !== undefined,
  );
}
