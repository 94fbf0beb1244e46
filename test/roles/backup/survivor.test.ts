import { hash } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { fileExistsProbe } from '../../../kube/api/record.ts';
import { noEtcdutl } from '../../../kube/etcd/etcdctl.ts';
import { adminConf } from '../../../kube/paths.ts';
import { backup } from '../../../roles/backup/index.ts';
import { comparisonOutput } from '../../support/etcd-comparison.ts';
import { answerBeforeChanges, inventory, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { tempDir } from '../../support/resource-harness.ts';

const damaged = 'Error: invalid database';

/** No API server is ready. `statuses` has the output of `snapshot status` on each member. */
async function backUp({
  comparison = 'unknown',
  database = '/db',
  down = [] as string[],
  statuses = [damaged, '{"revision":90}', '{"revision":100}'],
  check = false,
}) {
  const directory = await tempDir();
  writeFileSync(join(directory, 'lab-2020-01-01T000000Z-aaaaaaaa.tgz'), '');
  const outputs = {
    ...stateOutputs('api failing'),
    'etcd-comparison': comparisonOutput(comparison),
    'etcd-database': database,
  };
  const hosts = fakeHosts({
    hosts: inventory,
    answer: (host, script) =>
      script === fileExistsProbe(adminConf).script.text ? 'yes' : answerBeforeChanges(outputs, down)(host, script),
    reply(host, script) {
      if (script.includes('copy_database')) return statuses[inventory.findIndex(({ name }) => name === host)] ?? '';
      return script.startsWith('dd ')
        ? 'x'
        : `cluster-id aaaaaaaa\nsnapshot {"revision":100}\nbytes 1\nsha256 ${hash('sha256', 'x')}`;
    },
  });
  const result = await hosts.run(backup({ directory, cluster: 'lab', versions: {}, keep: 1 }), 'mn01', { check });
  return {
    said: result.said().join('\n'),
    notes: result.notes.join('\n'),
    files: readdirSync(directory).filter((name) => name !== '.gitignore'),
  };
}

test('saves the readable database with the highest revision, keeps older backups, and names the next command', async () => {
  const { said, notes, files } = await backUp({});
  expect(said).toContain('mn03: backup lab');
  expect(notes).toContain(`mn01 cannot be read: ${damaged}`);
  expect(files).toHaveLength(2);
  expect(notes).toContain(`${files[1]} --yes lab`);
});

test('skips an odd member, and suggests no restore while etcd has a leader', async () => {
  const { said, notes } = await backUp({ comparison: 'diverged good good odd' });
  expect(said).toContain('mn02: backup lab');
  expect(notes).not.toContain('--from');
});

test('a dry run lists the backup, and saves nothing', async () => {
  expect(await backUp({ check: true })).toMatchObject({
    said: expect.stringContaining('backup lab'),
    files: { length: 1 },
  });
});

test.each([
  [{ comparison: 'split unverified unverified down' }, 'cannot tell which is right'],
  [{ comparison: 'agreed down good good', down: ['mn02', 'mn03'] }, 'etcd is working on unreachable mn02, mn03'],
  [{ database: '' }, 'no reachable etcd member has the data'],
  [{ statuses: [damaged, damaged, damaged] }, 'no etcd member has a readable database'],
])('%j is refused', async (state, message) => {
  await expect(backUp(state)).rejects.toThrow(message);
});

test.each([
  [{ statuses: [damaged, '{"revision":90}', `${noEtcdutl}: upgrade`] }, /^copy etcdutl/],
  [{ database: '', down: ['mn03'] }, /^restore SSH access to mn03/],
  [{ statuses: [damaged, damaged], down: ['mn03'] }, /^restore SSH access to mn03/],
  [{ statuses: [damaged, damaged, damaged] }, /newest backup/],
])('an older backup is advised only after every database was examined: %j', async (state, fix) => {
  await expect(backUp(state)).rejects.toMatchObject({ details: { fix: expect.stringMatching(fix) } });
});
