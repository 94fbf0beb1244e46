// The options of `acmeCertificate`, and the paths that follow from its name.

import { isIP } from 'node:net';
import { posix } from 'node:path';
import { badInput } from '../../lib/index.ts';
import { checkNames } from './names.ts';

export interface AcmeCertificateOptions {
  /** DNS names that lead to this host. */
  readonly domains: readonly string[];
  /** The contact of the account, if certbot has yet to register one. That accepts the CA's terms of service. */
  readonly email: string;
  /** The directory from which port 80 serves `/.well-known/acme-challenge/` for these domains. */
  readonly webroot: string;
  /** The URL of the CA's directory. Default: Let's Encrypt. */
  readonly server?: string | undefined;
  /** The systemd units that load the certificate. Each is reloaded after an issuance or renewal, or else restarted. */
  readonly reload: string | readonly string[];
  /** Allows changes to a certificate of this name that somebody else has requested. Its settings are copied first. */
  readonly takeOver?: boolean | undefined;
}

export interface DesiredAcme {
  readonly name: string;
  readonly domains: readonly string[];
  readonly email: string;
  readonly webroot: string;
  readonly server: string;
  readonly units: readonly string[];
  readonly takeOver: boolean;
}

type CertbotPath = 'live' | 'archive' | 'renewal' | 'accounts' | 'hook';
type OwnPath = 'own' | 'link' | 'placeholder' | 'failures' | 'issued' | 'loaded';

export function pathsOf(name: string): Readonly<Record<CertbotPath | OwnPath, string>> {
  const own = `/etc/ssl/acme/${name}`;
  return {
    live: `/etc/letsencrypt/live/${name}`,
    archive: `/etc/letsencrypt/archive/${name}`,
    renewal: `/etc/letsencrypt/renewal/${name}.conf`,
    accounts: '/etc/letsencrypt/accounts',
    hook: `/etc/letsencrypt/renewal-hooks/deploy/konverge-${name}`,
    own,
    link: `${own}/current`,
    placeholder: `${own}/placeholder`,
    failures: `${own}/failures`,
    issued: `${own}/issued`,
    loaded: `${own}/loaded`,
  };
}

const letsEncrypt = 'https://acme-v02.api.letsencrypt.org/directory';

function check(title: string, option: string, value: unknown, pattern: RegExp, expected: string): void {
  if (typeof value === 'string' && pattern.test(value)) return;
  throw badInput(`${title}: ${option} is ${JSON.stringify(value)}`, { fix: `use ${expected}` });
}

/** @throws BadInput */
export function checkName(kind: string, name: string): void {
  check(`${kind} ${name}`, 'the name', name, /^[a-z\d][\w.-]*$/i, 'letters, digits, dots, _ and -');
}

/** The patterns admit nothing that certbot would quote in its renewal file. @throws BadInput */
export function checkOptions(name: string, options: AcmeCertificateOptions): DesiredAcme {
  const title = `acmeCertificate ${name}`;
  const { email, webroot, server = letsEncrypt } = options;
  const units = [...new Set([options.reload].flat())];

  checkName('acmeCertificate', name);
  check(title, 'email', email, /^[\w.+'=-]+@[\w.-]+$/, 'one email address');
  check(title, 'webroot', webroot, /^(?:\/+[\w.+@-]+)+\/*$/, 'an absolute path without spaces or special characters');
  const directory = `the https URL of an ACME directory, such as ${letsEncrypt}`;
  check(title, 'server', server, /^https:\/\/[\w.:/~[\]-]+$/, directory);
  for (const unit of units.length > 0 ? units : [undefined])
    check(title, 'reload', unit, /^\w[\w.:@-]*$/, "the name of a systemd unit, such as 'nginx'");

  const domains = checkNames(title, options.domains);
  const unfit = domains.find((domain) => domain.startsWith('*') || isIP(domain) !== 0);
  if (unfit !== undefined)
    throw badInput(`${title}: ${unfit} cannot be validated through a webroot`, { fix: 'list each DNS name' });

  return { name, domains, email, webroot: posix.resolve(webroot), server, units, takeOver: options.takeOver === true };
}
