import { defineRole, fields, file, httpCheck, pkg, secretString, tree, z } from 'konverge';
import { metricsFile } from '../metrics/index.ts';
import { nginx, nginxService } from '../nginx/index.ts';

export const websiteVars = z.strictObject({
  name: fields.pattern(/^[a-z0-9][a-z0-9.-]*$/, 'is not a DNS name', 'www.example.com'),
  certificate: secretString().describe('the certificate chain in PEM format'),
  key: secretString().describe('its private key'),
});

/** Serves files/public over TLS. */
export const website = defineRole({
  name: 'website',
  dir: import.meta.dirname,
  vars: websiteVars,
  async run({ ensure, template, use }, { name, certificate, key }) {
    await use(nginx());
    const root = `/srv/www/${name}`;
    const tls = `/etc/nginx/tls/${name}`;
    const configuration = [
      file(`${tls}.crt`, { content: certificate }),
      file(`${tls}.key`, { content: key, mode: 0o600 }),
      file(`/etc/nginx/conf.d/${name}.conf`, { content: template('site.conf.ejs', { name, root, tls, metricsFile }) }),
    ];
    await ensure(
      pkg('curl'),
      tree(root, { from: 'public', prune: true }),
      configuration,
      nginxService(configuration),
      httpCheck('https://127.0.0.1/', { headers: { Host: name }, contains: 'Welcome', insecure: true }),
    );
  },
});
