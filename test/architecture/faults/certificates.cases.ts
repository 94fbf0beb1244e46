import { acmeCertificate, certificate } from '../../../applications/certificates/index.ts';
import { sh } from '../../../lib/index.ts';
import { acmeMachine, acmeOptions } from '../../applications/certificates/acme-host.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { ensuring, type FaultCases } from './case.ts';
import { runOn } from './run-on.ts';

const tls = (options = {}) =>
  ensuring(() => [certificate('/etc/tls/a.crt', { key: '/etc/tls/a.key', names: ['a.test'], ...options })]);

export const cases: FaultCases = {
  async 'certificate-rejected'() {
    const { run, shell } = await sandboxHost();
    await shell(sh`mkdir /etc/tls; openssl genrsa 1024 >/etc/tls/a.key`);
    await run(tls());
  },
  async 'key-unreadable'() {
    const { run, shell } = await sandboxHost();
    await shell(sh`mkdir -m 700 /etc/tls`);
    await run(tls({ owner: 'daemon' }));
  },
  async 'certificate-not-served'() {
    const host = await acmeMachine();
    const acme = acmeCertificate('shop', acmeOptions);
    await runOn(host)(() => acme.placeholder);
    const placeholder = '/etc/ssl/acme/shop/placeholder';
    await host.put(
      '/etc/nginx/nginx.conf',
      `pid /run/nginx.pid; events {} http { access_log off; server { listen 80; listen 443 ssl; root ${acmeOptions.webroot};
ssl_certificate ${placeholder}/fullchain.pem; ssl_certificate_key ${placeholder}/privkey.pem; } }`,
    );
    // The probe would wait for this server in vain.
    await host.stub('sleep', ':');
    await host.sh(sh`systemctl start nginx`);
    await runOn(host)(() => acme.slice(-1));
  },
  async 'webroot-not-served'() {
    const host = await acmeMachine();
    await host.sh(sh`systemctl start nginx`);
    await runOn(host)(() => acmeCertificate('shop', acmeOptions).filter(({ kind }) => kind === 'acmeWebroot'));
  },
};
