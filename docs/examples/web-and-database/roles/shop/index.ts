import { defineRole, envFile, file, httpCheck, pkg, secretString, service, sh, unit, withRollback, z } from 'konverge';
import { certificate } from 'konverge/certificates';

export const shopVars = z.strictObject({
  domains: z.array(z.string()).min(1),
  login: z.enum(['blue', 'green']).describe('which of its two database users the application logs in as'),
  ca: z.strictObject({ certificate: z.string(), key: secretString() }),
});

/** Runs the application behind nginx. If a request then fails, the host gets the previous files of that service back. */
export const shop = defineRole({
  name: 'shop',
  dir: import.meta.dirname,
  vars: shopVars.extend({ database: z.string(), password: secretString() }),
  async run({ ensure, template }, { domains, login, ca, database, password }) {
    const variables = { PGHOST: database, PGUSER: `shop_${login}`, PGPASSWORD: password };
    const credentials = envFile('/etc/shop.env', variables, { reader: 'systemd' });
    const application = [
      file('/srv/shop/server.py', { from: 'server.py' }),
      unit('shop.socket', { content: '[Socket]\nListenStream=127.0.0.1:8000\n' }),
      unit('shop.service', { content: template('shop.service.ejs', {}) }),
    ];
    const site = [
      certificate('/etc/nginx/shop.crt', { key: '/etc/nginx/shop.key', names: domains, ca }),
      file('/etc/nginx/sites-enabled/default', { content: template('site.conf.ejs', { domains }) }),
    ];

    await ensure(
      pkg(['nginx', 'python3-psycopg2', 'openssl', 'curl']),
      file('/etc/shop-ca.crt', { content: ca.certificate }),
      // It is never rolled back: the database may no longer accept the previous password.
      credentials,
      withRollback(
        application,
        service('shop', { enabled: true, running: true, restartOn: [credentials, ...application] }),
        httpCheck('http://127.0.0.1:8000/', { seconds: 20 }),
      ),
      withRollback(
        site,
        service('nginx', { enabled: true, running: true, reloadOn: site, validate: sh`nginx -t` }),
        domains.map((domain) =>
          httpCheck(`https://${domain}/`, { address: '127.0.0.1', caFile: '/etc/shop-ca.crt', seconds: 20 }),
        ),
      ),
    );
  },
});
