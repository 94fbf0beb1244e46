import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { attempt } from '../../cluster/core/problems.ts';
import { listIssuers } from '../../cluster/features/security/oidc.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { adminConf } from '../../kube/paths.ts';
import { badInput, type Diagnostic, type Probe, type Secret, secret, sh } from '../../lib/index.ts';
import type { Authentication } from './merge.ts';

/** The values are base64, as in a kubeconfig. */
export interface Credentials {
  readonly authority: string;
  readonly certificate: string;
  readonly key: Secret<string>;
  readonly expires: Date;
  /** The API server's serving certificate. */
  readonly serving: X509Certificate;
}

const servingFile = '/etc/kubernetes/pki/apiserver.crt';
const separator = '\n# serving certificate\n';

export const adminCredentials: Probe<Credentials | Diagnostic> = {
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

/** The reason why a node has no usable credentials. It never quotes the file. */
const unusable = (message: string): Diagnostic => ({ message, fix: 'npx konverge site' });

function parseCredentials(config: string, servingPem: string): Credentials | Diagnostic {
  if (config.trim() === '') return unusable(`${adminConf} is missing or empty: the node has not joined a cluster`);
  const parsed = kubeadmConfig.safeParse(attempt(() => parseDocument(config, { logLevel: 'silent' }).toJS()));
  if (!parsed.success) return unusable(`${adminConf} is not one cluster and one user with embedded certificates`);
  const [{ cluster }] = parsed.data.clusters;
  const [{ user }] = parsed.data.users;
  const certificate = user['client-certificate-data'];
  const client = attempt(() => new X509Certificate(Buffer.from(certificate, 'base64')));
  if (client === undefined) return unusable(`the client certificate in ${adminConf} cannot be parsed`);
  const serving = attempt(() => new X509Certificate(servingPem));
  if (serving === undefined) return unusable(`${servingFile} is missing or cannot be parsed`);
  const authority = cluster['certificate-authority-data'];
  return { authority, certificate, key: secret(user['client-key-data']), expires: client.validToDate, serving };
}

/** Returns the first name or address for which the certificate is valid. */
export function findCertifiedName(certificate: X509Certificate, names: readonly string[]): string | undefined {
  return names.find(
    (name) =>
      (isIP(name) === 0 ? certificate.checkHost(name, { subject: 'never' }) : certificate.checkIP(name)) !== undefined,
  );
}

/** A control-plane node with usable admin credentials. */
export interface Source {
  readonly host: string;
  readonly api: ApiServer;
  readonly credentials: Credentials;
  readonly read: <State>(probe: Probe<State>) => Promise<State>;
}

export interface Login {
  /** Undefined under `--check`, if a new certificate is needed. */
  readonly authentication: Authentication | undefined;
  /** Completes "context NAME: SERVER, …". */
  readonly description: string;
  readonly expires: Date | undefined;
  /** What the operator must know or do. */
  readonly notes: readonly string[];
}

/** Whom a kubeconfig is for. */
export interface Identity {
  /** Distinguishes its file and its entries from the administrator's, which have no label. */
  readonly label?: string;
  /** Additional fields of `--json`. */
  readonly fields?: object;
  /** @param current - the user entry that the file has now */
  login(source: Source, current: Readonly<Record<string, unknown>>): Promise<Login | Diagnostic>;
}

export const administrator: Identity = {
  login: ({ host, credentials: { certificate, key, expires } }) =>
    Promise.resolve({
      authentication: { certificate, key },
      description: `with the admin certificate of ${host}, valid until ${expires.toISOString().slice(0, 10)}`,
      expires,
      notes: [],
    }),
};

/** Anyone who logs in at an issuer of `security.oidc`. The file contains no credentials. @throws BadInput */
export function oidcUser(vars: ClusterVars, url: string | undefined): Identity {
  const issuers = listIssuers(vars.security?.oidc);
  if (issuers.length === 0) throw badInput('--oidc: the vars name no issuer', { fix: 'set security.oidc' });
  const [selected, ...others] = issuers.filter(({ issuer }) => issuer === (url ?? issuer));
  if (selected === undefined || others.length > 0) {
    throw badInput(selected ? '--oidc: there are several issuers' : `--issuer: ${url} is not in security.oidc`, {
      fix: `use ${issuers.map(({ issuer }) => `--issuer ${issuer}`).join(' or ')}`,
    });
  }
  const { issuer, audiences, scopes, ca } = selected;
  const args = [
    'oidc-login',
    'get-token',
    `--oidc-issuer-url=${issuer}`,
    `--oidc-client-id=${audiences[0]}`,
    ...scopes.map((scope) => `--oidc-extra-scope=${scope}`),
    ...(ca === undefined ? [] : [`--certificate-authority-data=${Buffer.from(ca).toString('base64')}`]),
  ];
  const exec = {
    apiVersion: 'client.authentication.k8s.io/v1',
    interactiveMode: 'IfAvailable',
    command: 'kubectl',
    args,
  };
  const login = {
    authentication: { exec },
    description: `with a login at ${issuer}`,
    expires: undefined,
    notes: [
      'It contains no credentials, so all users can share it. They need the kubectl plugin oidc-login (kubelogin).',
    ],
  };
  return { label: 'oidc', fields: { issuer }, login: () => Promise.resolve(login) };
}
