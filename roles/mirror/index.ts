import { z } from 'zod';
import { command, defineRole, fields, file, pkg, refused, service, sh, unit, waitFor } from '../../lib/index.ts';
import { manifestKinds, rootFile } from '../../lib/internal.ts';
import { listClientNetworks } from './clients.ts';

const mirrorVars = z.strictObject({
  folder: fields.absolutePath.describe('directory of the bundle on this host'),
  port: fields.port.describe(
    'HTTP port; files are verified by signature or sha256, but images that are pulled by tag are not',
  ),
  networks: z
    .array(fields.network)
    .default([])
    .describe("networks that may download, beside the subnets of the inventory's hosts"),
});

const config = '/etc/nginx/konverge-mirror.conf';
const manifests = Object.entries(manifestKinds).map(([type, end]) => ({ type, end }));

/**
 * Serves the offline bundle: release files and packages over HTTP, and images as a read-only registry. nginx itself is
 * installed from the bundle if the package-repos role points the host at it.
 */
export const mirror = defineRole({
  name: 'mirror',
  dir: import.meta.dirname,
  vars: mirrorVars,
  async run({ ensure, facts, inventory, template }, { folder, port, networks }) {
    if (facts.os.family !== 'debian') {
      throw refused('bundles include a web server only for Debian', { fix: 'serve the bundle from a Debian host' });
    }
    const configFile = file(config, {
      ...rootFile,
      content: template('nginx.conf.ejs', {
        folder,
        port,
        manifests,
        clients: listClientNetworks(networks, inventory, facts),
      }),
      validate: (candidate) => sh`nginx -q -t -c ${candidate}`,
    });
    const unitFile = unit('konverge-mirror.service', { content: template('konverge-mirror.service.ejs', { config }) });
    await ensure(
      pkg('nginx'),
      defaultServerDisabled,
      configFile,
      unitFile,
      service('konverge-mirror.service', { enabled: true, running: true, restartOn: [configFile, unitFile] }),
      waitFor(`the bundle is served on port ${port}`, {
        until: sh`curl -fsS --noproxy '*' -o /dev/null ${`http://127.0.0.1:${port}/SHA256SUMS`}`,
        seconds: 20,
        fix: `see \`journalctl -u konverge-mirror\`; if nginx cannot read the bundle, run: chmod -R a+rX ${folder}`,
      }),
    );
  },
});

// The package enables a default server on port 80. If nginx.service is running, the operator uses it, so it stays.
const defaultServerDisabled = command('nginx.service', {
  changes: [{ path: 'disable the default server' }],
  unless: sh`systemctl is-active --quiet nginx.service || ! systemctl is-enabled --quiet nginx.service`,
  run: sh`systemctl disable nginx.service`,
});
