import { badInput, sh } from '../../../lib/index.ts';
import { kubeadmUsers, reservedPrefixes } from '../../features/security/oidc.ts';
import type { Identity, Login } from './identity.ts';
import type { ClientCertificate } from './merge.ts';
import {
  clockSkewSeconds,
  createSigningRequest,
  findReusableCertificate,
  parseCertificate,
  type Subject,
  secondsLeft,
  signedCertificate,
} from './user-certificate.ts';

export const defaultLifetime = '24h';

const unitSeconds: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };

/** The certificates API accepts no less than ten minutes. @throws BadInput */
function parseLifetime(text: string): number {
  const [, count, unit = ''] = /^(\d+)([mhd])$/.exec(text) ?? [];
  const seconds = Number(count) * (unitSeconds[unit] ?? 0);
  if (seconds >= 600 && seconds <= 365 * 86_400) return seconds;
  throw badInput(`--lifetime: '${text}' is not a duration from 10m to 365d`, {
    fix: 'write a whole number with the unit m, h or d, such as 8h',
  });
}

const maxGroups = 100;

/** @throws BadInput if the name does not fit into a certificate, or if it has rights that cannot be taken away */
function checkName(flag: '--user' | '--groups', name: string): void {
  // RFC 5280 limits both attributes to 64 characters.
  if (!/^(?!\s)\P{C}{1,64}(?<!\s)$/u.test(name)) {
    throw badInput(`${flag}: ${JSON.stringify(name)} is not a valid name`, {
      fix: 'use 1 to 64 printable characters, without a space at either end',
    });
  }
  if (reservedPrefixes.some((prefix) => name.startsWith(prefix)) || kubeadmUsers.includes(name)) {
    throw badInput(`${flag}: '${name}' is reserved for Kubernetes, and its rights could not be taken away again`, {
      fix: 'choose a name of your own, and grant it rights with a ClusterRoleBinding, such as to cluster-admin',
    });
  }
}

/** A user with a client certificate. Its key is created on this machine and never leaves it. @throws BadInput */
export function namedUser(
  user: string,
  options: { readonly groups?: string | undefined; readonly lifetime?: string | undefined; readonly check: boolean },
): Identity {
  const groups = [...new Set(options.groups?.split(',').map((group) => group.trim()))];
  checkName('--user', user);
  for (const group of groups) checkName('--groups', group);
  if (groups.length > maxGroups) throw badInput(`--groups: more than ${maxGroups} groups`, { fix: 'name fewer' });
  const seconds = parseLifetime(options.lifetime ?? defaultLifetime);
  const subject = { user, groups };
  return {
    label: user,
    fields: subject,
    async login({ api, credentials, read }, current) {
      const existing = findReusableCertificate(current, subject, credentials.authority, seconds);
      if (existing !== undefined) return describeLogin(subject, existing, []);
      if (options.check) return describeLogin(subject, undefined, []);
      const { key, request } = createSigningRequest(subject);
      const certificate = await read(signedCertificate(api, request, seconds));
      if (typeof certificate !== 'string') return certificate;
      const isShortened = secondsLeft(certificate) < seconds - clockSkewSeconds;
      return describeLogin(subject, { certificate, key }, isShortened ? [shortenedNote] : []);
    },
  };
}

const shortenedNote =
  'The lifetime is shorter than requested: the cluster-signing-duration of kube-controller-manager and the expiry of the CA limit it.';

function describeLogin(
  { user, groups }: Subject,
  authentication: ClientCertificate | undefined,
  notes: readonly string[],
): Login {
  const expires = authentication && new Date(parseCertificate(authentication.certificate).validTo);
  const who = `as ${user}${groups.length === 0 ? '' : ` (groups: ${groups.join(', ')})`}`;
  const grant = sh`kubectl create clusterrolebinding ${`view-${user.replaceAll(/[/%]/g, '-')}`} --clusterrole view ${`--user=${user}`}`;
  return {
    authentication,
    expires,
    description: `${who}, ${expires === undefined ? 'with a new certificate' : `valid until ${expires.toISOString()}`}`,
    notes: [
      ...notes,
      'The certificate cannot be revoked. To end the access early, delete the role bindings of the user and of its groups.',
      `It has only the rights that role bindings give it. An administrator grants them, for example with:\n  ${grant.text}`,
    ],
  };
}
