import { builtInVars } from '../../compat/redefined-vars.ts';
import { badInput } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { listIssuers } from '../security/oidc.ts';
import type { Identity } from './identity.ts';

/** Anyone who logs in at an issuer of `security.oidc`. The file contains no credentials. @throws BadInput */
export function oidcUser(vars: ClusterVars, url: string | undefined): Identity {
  const issuers = listIssuers(builtInVars(vars).security?.oidc);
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
