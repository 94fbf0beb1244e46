import { expect, test } from 'vitest';
import { preparePlays } from '../../../lib/engine/prepare.ts';
import { file, hostSet, pkg, play, type RoleContext, service, sh, stat, tasks } from '../../../lib/index.ts';
import { createCluster } from '../../../lib/inventory/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { site } from '../../../playbooks/site.ts';
import { loadFixture } from '../../support/inventory.ts';
import { captureWarnings } from '../core/warnings.ts';

const hosts = [host('web1', '10.0.0.11', 'web'), host('web2', '10.0.0.12', 'web')];

type Run = (context: RoleContext) => Promise<unknown>;

async function listNotes(run: Run) {
  const warnings = captureWarnings();
  await preparePlays([play('Test', hostSet(hosts), [tasks('shop', run)])], hosts);
  return warnings;
}

test.each<[string, Run]>([
  ['a package', async () => pkg('htop')],
  ['a file and a service', async () => [file('/etc/motd', { content: '' }), service('nginx', { running: true })]],
  ['a command', async () => sh`systemctl restart nginx`],
  ['a package for one family', async ({ facts }) => facts.os.family === 'rhel' && pkg('htop')],
])('a role that builds %s and ensures nothing gets one note', async (_, run) => {
  // The second time, the scripts of the resources may be cached.
  for (let i = 0; i < 2; i++)
    expect(await listNotes(run)).toEqual([
      expect.stringMatching(/^role shop builds resources or commands, but ensures none/),
    ]);
});

test.each<[string, Run]>([
  ['builds nothing', async ({ note }) => note('nothing to do')],
  ['skips its resource with a condition', ({ ensure }) => ensure([pkg('htop')].slice(1))],
  ['only reads', ({ read }) => read(stat('/etc/motd'))],
  [
    'ensures its resource on one host',
    async ({ ensure, host: { name } }) =>
      Promise.all([pkg('htop')].filter(() => name === 'web2').map((each) => ensure(each))),
  ],
])('a role that %s gets none', async (_, run) => {
  expect(await listNotes(run)).toEqual([]);
});

test('the roles of site get none', async () => {
  const inventory = await loadFixture({});
  const warnings = captureWarnings();
  await preparePlays(site.build(createCluster(inventory, site.optional)), inventory.hosts);
  expect(warnings).toEqual([]);
});
