import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readVarsFolder } from '../../../lib/inventory/vars-folder.ts';
import { createInventoryFolder } from '../../support/inventory.ts';

const owners = { group: ['all', 'web'], host: ['web1', '10.0.1.11'] };

test.each(
  [
    ['group', 'webs/main.yaml', true],
    ['group', 'web.txt', true],
    ['group', 'web.yam', true],
    ['group', 'webs.json', true],
    ['host', 'web-1.yaml', true],
    ['host', 'web_1/main.yaml', true],
    ['host', 'web1.txt', true],
    ['group', 'web.pem', false],
    ['group', 'web.yaml.disabled', false],
    ['group', 'webs.disabled/main.yaml', false],
    ['group', 'webs/main.yaml', false, { isShared: true }],
    ['group', 'web.txt', false, { files: { 'all.yaml': 'motd: !file group_vars/web.txt' } }],
    ['host', 'web2.yaml', false],
    ['host', '10.0.11.1.yaml', false],
    ['host', 'web-1.yaml', false, { files: { 'web1.yaml': '' } }],
  ].map(([kind, name, isFault, more = {}]) => [kind, name, isFault, more]),
)('for a %s, the unread %s is a fault: %s %j', (kind, name, isFault, { files, ...layout }) => {
  const path = join(createInventoryFolder({ [name]: 'a: 1', ...files }), 'group_vars');
  const { notes, problems } = readVarsFolder(
    { path, kind, owners: owners[kind], ...layout },
    { env: {}, formatPath: String },
  );
  expect([problems, notes.map(({ faultId }) => faultId)]).toEqual([[], [isFault ? 'unread-vars-file' : undefined]]);
});
