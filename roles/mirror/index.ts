import { command, defineRole, file, pkg, refused, service, sh, unit, waitFor } from '../../lib/index.ts';
import { manifestKinds } from '../../lib/internal.ts';
import { mirrorVars } from './vars.ts';

const config = '/etc/nginx/konverge-mirror.conf';
const manifests = Object.entries(manifestKinds).map(([type, end]) => ({ type, end }));

/**
 * Afterwards the host serves its bundle: release files and packages as a web server does, images as a registry does. nginx comes
 * out of the bundle too, where role package-repos has made the host take its packages from there.
 */
export const mirror = defineRole({
  name: 'mirror',
  dir: import.meta.dirname,
  vars: mirrorVars,
  async run({ ensure, facts, template }, { folder, port }) {
    if (facts.os.family !== 'debian') {
      throw refused('bundles hold a web server for Debian alone', { fix: 'let a host that runs Debian serve it' });
    }
    const settings = file(config, {
      content: template('nginx.conf.ejs', { folder, port, manifests }),
      validate: (candidate) => sh`nginx -q -t -c ${candidate}`,
    });
    const daemon = unit('konverge-mirror.service', { content: template('konverge-mirror.service.ejs', { config }) });
    await ensure(
      pkg('nginx'),
      onlyOurs,
      settings,
      daemon,
      service('konverge-mirror.service', { enabled: true, running: true, restartOn: [settings, daemon] }),
      waitFor(`the bundle is served at port ${port}`, {
        until: sh`curl -fsS --noproxy '*' -o /dev/null ${`http://127.0.0.1:${port}/SHA256SUMS`}`,
        seconds: 20,
        fix: `see journalctl -u konverge-mirror; nginx must be able to read it: chmod -R a+rX ${folder}`,
      }),
    );
  },
});

// The package would have a server of its own greet the world on port 80 from the next boot on. One that runs is an operator's.
const onlyOurs = command('nginx.service stays off', {
  unless: sh`systemctl is-active --quiet nginx.service || ! systemctl is-enabled --quiet nginx.service`,
  run: sh`systemctl disable nginx.service`,
});

export { mirrorVars } from './vars.ts';
