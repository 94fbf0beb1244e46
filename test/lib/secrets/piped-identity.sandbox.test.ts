// A pipe can be read only once.

import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { repository } from '../../docs/pages.ts';
import { shell } from '../../package/project.ts';
import { ageBlock, createTestIdentity } from '../../support/age-identities.ts';

const owner = await createTestIdentity();

const inventory = `import { defineInventory, groupVars, secretString, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({ token: secretString(), password: secretString() })),
  hosts: { here: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: {},
});`;

const site = `import { main, play, playbook, tasks } from 'konverge';
await main(import.meta, playbook('site', ({ all }) => [play('Nothing', all, [tasks('nothing', async () => {})])]));`;

/** Like `status --drift`, it starts `site --check` in a second process. */
const drift = `import { runReadCommand, z } from 'konverge';
const look = async ({ check }) => ({ text: JSON.stringify(await check('site.ts')), exitCode: 0 });
await runReadCommand(import.meta, { about: '', exitCodes: '', flags: z.object({}), look });`;

let folder: string;
beforeAll(async () => {
  folder = repository(
    new Map([
      ['.age-recipients', owner.recipient],
      ['key.txt', owner.key],
      ['hosts.ts', inventory],
      ['playbooks/site.ts', site],
      ['playbooks/drift.ts', drift],
      ['group_vars/all.yaml', `token: ${ageBlock(await owner.encrypt('open-sesame'))}`],
      ['host_vars/here.yaml.age', await owner.encrypt('password: first-password\n')],
      ['extra.yaml.age', await owner.encrypt('password: second-password\n')],
    ]),
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

const substitution = 'KONVERGE_AGE_IDENTITY_FILE=<(cat key.txt)';
const standardInput = 'cat key.txt | KONVERGE_AGE_IDENTITY_FILE=/dev/stdin';

test.each([
  [substitution, 'secrets rekey', 're-encrypted for 1 key'],
  [standardInput, 'secrets rekey', 're-encrypted for 1 key'],
  [substitution, 'secrets edit host_vars/here.yaml.age', 'saved and encrypted'],
  [substitution, 'site --validate -e @extra.yaml.age', 'No host was contacted'],
  [substitution, 'drift', '"failed":[]'],
])(
  '%s konverge %s',
  async (prefix, args, expected) => {
    const env = { EDITOR: 'sed -i s/first/third/', KONVERGE_TYPE_CHECK: '0' };
    const result = await shell(folder, `${prefix} node node_modules/konverge/dist/program.js ${args}`, env);
    expect(result).toMatchObject({ code: 0, stdout: expect.stringContaining(expected) });
  },
  60_000,
);
