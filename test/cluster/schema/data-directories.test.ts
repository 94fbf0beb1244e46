import { expect, test } from 'vitest';
import { loadFixture, loadProblems } from '../../support/inventory.ts';
import { appendedLine, appendVars } from '../checks/invalid-case.ts';

test.each([
  ['/etc', "/etc is the system's"],
  ['/etc/', "/etc is the system's"],
  ['//var/./lib', "/var/lib is the system's"],
  ['/var/lib/../../etc', "holds '..'"],
  ['/usr/local/share/etcd', "/usr/local/share/etcd is the system's"],
  ['/tmp/etcd', "/tmp/etcd is the system's"],
  ['/run/etcd', "/run/etcd is the system's"],
  ['/var/tmp/etcd', "/var/tmp/etcd is the system's"],
  ['/dev/shm/etcd', "/dev/shm/etcd is the system's"],
  ['/mnt', "/mnt is the system's"],
  ['/', "'/' is no absolute path"],
  ['/home/alice', "/home/alice is somebody else's"],
  ['/var/lib/kubelet', "/var/lib/kubelet is somebody else's"],
  ['/var/lib/containerd/etcd', "/var/lib/containerd/etcd is somebody else's"],
])('etcd does not make %s its own', async (folder, said) => {
  const [problem] = await loadProblems(appendVars(`etcd: { dataDir: ${folder} }\n`));
  expect(problem).toBe(`group_vars/all.yaml:${appendedLine}:9  etcd.dataDir: ${said}`);
});

test.each(['/var/lib/etcd', '/data', '/data/etcd', '/mnt/ssd/etcd', '/srv/etcd', '/opt/etcd/data', '/home/etcd/data'])(
  '%s may be its own',
  async (folder) => {
    expect((await loadFixture(appendVars(`etcd: { dataDir: ${folder} }\n`))).hosts).toHaveLength(5);
  },
);
