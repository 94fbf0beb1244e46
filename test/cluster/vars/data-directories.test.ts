import { expect, test } from 'vitest';
import { clusterVars } from '../../../cluster/vars.ts';
import { loadFixture, loadProblems } from '../../support/inventory.ts';
import { appendedLine, appendVars } from '../checks/invalid-case.ts';

const withDataDir = (directory: string) => appendVars(`etcd: { dataDir: ${directory} }\n`);

test.each([
  ['/etc', '/etc is a system directory'],
  ['/etc/', '/etc is a system directory'],
  ['//var/./lib', '/var/lib is a system directory'],
  ['/var/lib/../../etc', "contains '..'"],
  ['/usr/local', '/usr/local is a system directory'],
  ['/usr/local/etc', '/usr/local/etc is a system directory'],
  ['/usr/local/share/etcd', '/usr/local/share/etcd is a system directory'],
  ['/tmp/etcd', '/tmp/etcd is a system directory'],
  ['/run/etcd', '/run/etcd is a system directory'],
  ['/var/tmp/etcd', '/var/tmp/etcd is a system directory'],
  ['/dev/shm/etcd', '/dev/shm/etcd is a system directory'],
  ['/mnt', '/mnt is a system directory'],
  ['/opt', '/opt is a system directory'],
  ['/', "'/' is not a"],
  ['/home/alice', '/home/alice belongs to a user'],
  ['/var/lib/kubelet', '/var/lib/kubelet belongs to a user or another program'],
  ['/var/lib/containerd/etcd', '/var/lib/containerd/etcd belongs to a user or another program'],
])('etcd.dataDir %s is refused', async (directory, message) => {
  const [problem] = await loadProblems(withDataDir(directory));
  expect(problem).toContain(`group_vars/all.yaml:${appendedLine}:9  etcd.dataDir: ${message}`);
});

test.each(['/var/lib/etcd', '/data', '/data/etcd', '/mnt/ssd/etcd', '/srv/etcd', '/opt/etcd/data', '/home/etcd/data'])(
  'etcd.dataDir %s is accepted',
  async (directory) => {
    expect((await loadFixture(withDataDir(directory))).notes).toEqual([]);
  },
);

test.each(['/usr/local/etcd', '/usr/local/etcd/data', '/home/etcd'])(
  'etcd.dataDir %s is accepted with a note',
  async (directory) => {
    const { notes } = await loadFixture(withDataDir(directory));
    expect(notes).toEqual([expect.stringContaining(`etcd.dataDir: ${directory} must be used only by etcd`)]);
  },
);

test.each([
  ['s3://bucket/k8s', false],
  ['SFTP://host/backups', false],
  ['backups/s3:old', true],
])('whether backup.directory accepts %s', (directory, isAccepted) => {
  expect(clusterVars.shape.backup.safeParse({ directory }).success).toBe(isAccepted);
});
