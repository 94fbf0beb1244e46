import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { sh } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { installIn } from '../../support/install-package.ts';
import { tempDir } from '../../support/resource-harness.ts';

const files = {
  'group_vars/all.yaml': '',
  'hosts.ts': `import { defineInventory, groupVars, secretString, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.object({ ca: z.strictObject({ certificate: z.string(), key: secretString() }) })),
  hosts: { web1: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: {},
});`,
  'playbooks/site.ts': `import { main, play, playbook, tasks } from 'konverge';
import { certificate } from 'konverge/certificates';
import type { inventory } from '../hosts.ts';
export const site = playbook<typeof inventory>('site', ({ all }) => [
  play('TLS', all, [
    tasks('tls', async ({ ensure }, { ca }) => {
      await ensure(certificate('/etc/tls/shop.crt', { key: '/etc/tls/shop.key', names: ['shop.test'], ca: ca }));
    }),
  ]),
]);
await main(import.meta, site);`,
};

test('a project creates its CA, and applies a saved plan that issues a certificate', async () => {
  const [host, folder] = [await machine(), await tempDir()];
  installIn(folder);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }

  await host.sh(sh`cd ${folder}
export KONVERGE_AGE_IDENTITY_FILE=$PWD/age.txt
konverge() { ${process.execPath} node_modules/konverge/dist/program.js "$@"; }
konverge secrets keygen age.txt >.age-recipients
konverge secrets ca --in group_vars/all.yaml --key ca
konverge site --check --diff --out plan.json >&2
[ ! -e /etc/tls ]
konverge site --plan plan.json >&2
konverge site --check --exit-code >&2`);

  const { ca } = parse(readFileSync(join(folder, 'group_vars/all.yaml'), 'utf8'), { logLevel: 'error' });
  await host.put('/etc/trusted.crt', ca.certificate);
  expect(await host.sh(sh`openssl verify -x509_strict -CAfile /etc/trusted.crt /etc/tls/shop.crt`)).toContain('OK');
});
