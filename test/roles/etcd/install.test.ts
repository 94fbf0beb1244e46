import { expect, test } from 'vitest';
import { etcdBinary } from '../../../kube/etcd/external/paths.ts';
import { noV2Entries } from '../../../roles/etcd/install.ts';
import { probeFileTree } from '../../support/probe-file-tree.ts';

test.each([
  ['3.6.14', expect.stringContaining('could crash on et01')],
  ['3.7.1', undefined],
])('v2 entries matter only before 3.7 is installed (a stub reports %s)', async (version, message) => {
  const resource = noV2Entries('et01');
  const { script } = resource.probe;
  const text = script.text.replace(etcdBinary, `echo etcd Version: ${version}`);
  const files = { 'etc/systemd/system/etcd.service': '--data-dir=data\n', 'data/member/wal/0.wal': '\n/0/version' };
  const state = await probeFileTree({ ...resource.probe, script: { ...script, text } }, files);
  expect(resource.refuse?.(state)?.message).toEqual(message);
});
