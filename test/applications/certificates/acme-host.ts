// A host with the real systemd, nginx and certbot. Its network has only loopback, where pebble is the CA.

import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { acmeCertificate } from '../../../applications/certificates/index.ts';
import { type Ensurable, file, service, sh, tasks, withRollback } from '../../../lib/index.ts';
import { fakeFacts, host } from '../../../lib/testing/hosts.ts';
import { realHosts } from '../../../lib/testing/test-hosts.ts';
import { machine } from '../../lib/resources/machine.ts';
import { withSystemd } from '../../lib/resources/systemd.ts';
import { sessionOn } from '../../support/resource-harness.ts';

const server = 'https://localhost:14000/dir';
export const acmeOptions = {
  domains: ['shop.test'],
  email: 'ops@shop.test',
  webroot: '/var/lib/acme',
  reload: 'nginx',
  server,
};
export const renewalFile = '/etc/letsencrypt/renewal/shop.conf';
const units = '/usr/lib/systemd/system';

const pebble = {
  listenAddress: '127.0.0.1:14000',
  managementListenAddress: '127.0.0.1:15000',
  certificate: '/etc/pebble/tls.crt',
  privateKey: '/etc/pebble/tls.key',
  httpPort: 80,
  tlsPort: 443,
};

const pebbleUnit = (reusePercent: number): string => `[Service]
Environment=PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=${reusePercent}
ExecStart=/usr/bin/pebble -config /etc/pebble/config.json
StandardOutput=append:/run/pebble.log`;

export const nginxConfig = (tls, webroot: string): string => `pid /run/nginx.pid;
events {}
http {
  access_log off;
  server { listen 80; root ${webroot}; }
  server { listen 443 ssl; ssl_certificate ${tls.certificate}; ssl_certificate_key ${tls.key}; return 200; }
}
`;

/** Returns what a role declares for nginx with a certificate. `served` is the directory that nginx serves. */
export function site({ served, ...options }: Record<string, unknown> = {}): Ensurable {
  const settings = { ...acmeOptions, ...options };
  const tls = acmeCertificate('shop', settings);
  const config = file('/etc/nginx/nginx.conf', { content: nginxConfig(tls, served ?? settings.webroot) });
  const nginx = service('nginx', { running: true, reloadOn: [config], validate: sh`nginx -t` });
  return [tls.placeholder, withRollback(config, nginx), tls];
}

/** With `reusesValidations`, pebble sends no challenge for a domain that the account has validated. */
export async function acmeMachine({ reusesValidations = false } = {}) {
  const packaged = ['nginx.service', 'certbot.service', 'certbot.timer'].map((name) => `${units}/${name}`);
  const booted = await withSystemd({
    ...Object.fromEntries(packaged.map((path) => [path, readFileSync(path, 'utf8')])),
    [`${units}/pebble.service`]: pebbleUnit(reusesValidations ? 100 : 0),
    '/etc/pebble/config.json': JSON.stringify({ pebble }),
    '/etc/systemd/system/certbot.service.d/trust.conf': `[Service]\nEnvironment=REQUESTS_CA_BUNDLE=${pebble.certificate}`,
    '/etc/nginx/nginx.conf': 'pid /run/nginx.pid; events {} http { access_log off; server { root /var/lib/served; } }',
    '/etc/hosts': '127.0.0.1 localhost shop.test www.shop.test\n::1 unreachable.test\n',
  });
  const { wrap = [] } = booted.environment;
  const environment = {
    ...booted.environment,
    wrap: [...wrap, 'nsenter', '-t', '1', '-n', 'env', `REQUESTS_CA_BUNDLE=${pebble.certificate}`, 'no_proxy=*'],
  };
  const box = await machine('dash', { ...booted, environment });

  await box.sh(sh`ip link set lo up
mount -t tmpfs tmpfs /var/log && mkdir /var/log/nginx
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
  -addext subjectAltName=DNS:localhost,DNS:shop.test -keyout ${pebble.privateKey} -out ${pebble.certificate}
systemctl start pebble
curl -sS --retry 30 --retry-connrefused --retry-delay 1 --cacert ${pebble.certificate} \
  -o /etc/pebble/root.crt https://localhost:15000/roots/0`);
  return box;
}

export async function acmeHost(options?: Parameters<typeof acmeMachine>[0]) {
  const box = await acmeMachine(options);
  const view = host('web1', '192.0.2.11');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', box.environment, 'web1'),
    facts: fakeFacts(view, 'debian'),
  }));

  const result = {
    ...box,
    async run(resources: Ensurable, check = false) {
      const step = tasks('web', ({ ensure }) => ensure(resources));
      const run = await hosts.run(step, 'web1', { check, playbook: 'site' });
      const lines = run.appliedChanges.flatMap(({ name, changes }) => changes.map(({ path }) => `${name}: ${path}`));
      return { ...run, changes: lines };
    },
    /** The serial number of the certificate that nginx serves, if a client that trusts only pebble accepts it. */
    served: (name = 'shop.test') =>
      box.sh(sh`openssl s_client -connect ${name}:443 -verify_hostname ${name} -verify_return_error \
  -CAfile /etc/pebble/root.crt </dev/null 2>/dev/null | openssl x509 -noout -serial 2>/dev/null || echo rejected`),
    stored: () => box.sh(sh`openssl x509 -noout -serial -in /etc/letsencrypt/live/shop/cert.pem`),
    countRequests: async (pattern = ' -> calling handler') =>
      Number(await box.sh(sh`grep -c -- ${pattern} /run/pebble.log || :`)),
  };

  /** nginx loads a certificate some time after its reload has returned. */
  const expectServed = async (name: string) =>
    expect.poll(() => result.served(name), { timeout: 20_000 }).toBe(await result.stored());
  return {
    ...result,
    expectServed,
    countIssued: () => result.countRequests('Issued certificate serial'),
    /** Lets certbot's service renew the certificate. Those of pebble last five years. */
    renew: () =>
      box.sh(sh`sed -i '1i renew_before_expiry = 10 years' ${renewalFile}
systemctl start certbot.service
sed -i '/^renew_before_expiry/d' ${renewalFile}`),
    /** Requests the certificate as an administrator would. */
    requestByHand: (...flags: readonly string[]) =>
      box.sh(
        sh`certbot certonly -n --agree-tos --cert-name shop -d shop.test -m ${acmeOptions.email} --server ${server} ${flags}`,
      ),
  };
}
