import { absent, defineRole, type Ensurable, file, pkg, service, sh } from 'konverge';

/** Runs nginx, and reloads it when one of the resources changes. A configuration that nginx rejects is rolled back. */
export const nginxService = (reloadOn: readonly Ensurable[]) =>
  service('nginx.service', { enabled: true, running: true, reloadOn, validate: sh`nginx -t` });

/** Installs nginx without a default site. */
export const nginx = defineRole({
  name: 'nginx',
  async run({ ensure, facts }) {
    const settings = [
      file('/etc/nginx/conf.d/00-settings.conf', { content: 'client_max_body_size 10m;\n' }),
      facts.os.family === 'debian' && absent('/etc/nginx/sites-enabled/default'),
    ];
    await ensure(pkg('nginx'), settings, nginxService(settings));
  },
});
