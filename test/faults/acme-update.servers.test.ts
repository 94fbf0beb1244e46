/* evidence
needs: no lab
covers: [applications/certificates]
proves:
  An update of konverge keeps the TLS certificates and keys of the last release: hosts without a cluster
*/

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { createAuthority } from '../../applications/certificates/sign.ts';
import { reveal, sh } from '../../lib/index.ts';
import { acmeHost, acmeOptions, nginxConfig, renewalFile } from '../applications/certificates/acme-host.ts';
import { buildLastRelease, hasLastRelease } from '../compat/releases.ts';
import { installIn } from '../support/install-package.ts';
import { tempDir } from '../support/resource-harness.ts';

const ca = await createAuthority('shop');
const current = '/etc/ssl/acme/shop/current';
const nginx = nginxConfig({ certificate: `${current}/fullchain.pem`, key: `${current}/privkey.pem` }, '/var/lib/acme');

const files = (names: readonly string[]) => ({
  'hosts.ts': `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.object({})),
  hosts: { web1: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: {},
});`,
  'group_vars/all.yaml': '{}',
  'playbooks/site.ts': `import { file, main, onChange, play, playbook, secret, service, sh, tasks } from 'konverge';
import { acmeCertificate, certificate } from 'konverge/certificates';
const names = ${JSON.stringify(names)};
const ca = { certificate: ${JSON.stringify(ca.certificate)}, key: secret(${JSON.stringify(reveal(ca.key))}) };
const web = tasks('web', async ({ ensure }) => {
  const own = [
    certificate('/etc/tls/self.crt', { key: '/etc/tls/self.key', names }),
    certificate('/etc/tls/signed.crt', { key: '/etc/tls/signed.key', names, ca }),
  ];
  const tls = acmeCertificate('shop', { ...${JSON.stringify(acmeOptions)}, domains: names });
  const site = file('/etc/nginx/nginx.conf', { content: ${JSON.stringify(nginx)} });
  await ensure(own, tls.placeholder, site, service('nginx', { running: true, reloadOn: [site, ...own] }), tls);
  await ensure(
    service('mail', { running: true, restartOn: [...tls] }),
    onChange('count', { of: [own, tls], run: sh\`echo ran >>/run/handled\` }),
  );
});
export const site = playbook('site', ({ all }) => [play('Web', all, [web])]);
await main(import.meta, site);`,
});

test.runIf(hasLastRelease())(
  'the certificates of the last release are not foreign, keep their keys, and are neither issued nor loaded again',
  async () => {
    const [host, folder, release] = await Promise.all([acmeHost(), tempDir(), buildLastRelease()]);
    await host.put('/etc/systemd/system/mail.service', '[Service]\nExecStart=sleep 9999\n');
    function declare(names: readonly string[]) {
      for (const [name, text] of Object.entries(files(names))) {
        mkdirSync(dirname(join(folder, name)), { recursive: true });
        writeFileSync(join(folder, name), text);
      }
    }
    const site = (...flags: readonly string[]) =>
      host.sh(sh`cd ${folder}
KONVERGE_TYPE_CHECK=0 ${process.execPath} node_modules/konverge/dist/program.js site ${flags} >&2`);
    const readKeys = () => host.sh(sh`cat /etc/tls/*.key`);
    const observe = () =>
      host.sh(sh`cat /etc/tls/* ${current}/*.pem /run/handled; systemctl show -p InvocationID mail nginx
pgrep -P "$(cat /run/nginx.pid)"`);

    declare(['shop.test']);
    installIn(folder, release);
    await site();
    await host.expectServed('shop.test');
    await expect.poll(() => host.sh(sh`pgrep -cP "$(cat /run/nginx.pid)"`)).toBe('1');
    expect(await host.get(renewalFile)).toContain('renew_hook = systemctl try-reload-or-restart nginx');
    const [before, keys] = [await observe(), await readKeys()];

    rmSync(join(folder, 'node_modules'), { recursive: true });
    installIn(folder);
    await site();
    await site('--check', '--exit-code');
    expect([await observe(), await host.countIssued()]).toEqual([before, 1]);
    expect(await host.get(renewalFile)).toContain('renew_hook = /etc/letsencrypt/renewal-hooks/deploy/konverge-shop');

    declare(['shop.test', 'www.shop.test']);
    await site();
    await host.expectServed('www.shop.test');
    expect([await readKeys(), await host.countIssued()]).toEqual([keys, 2]);
  },
);
