import { expect, test } from 'vitest';
import { selectTests } from '../../scripts/test-selection.ts';
import { isCheckedTest, tierOf } from '../../scripts/test-tiers.ts';

const tests = {
  file: { path: 'test/lib/resources/files/file.sandbox.test.ts', imports: ['lib/index.ts', 'test/support/sandbox.ts'] },
  line: { path: 'test/lib/resources/files/line.test.ts', imports: ['lib/resources/files/line.ts'] },
  git: { path: 'test/lib/resources/git.sandbox.test.ts', imports: ['test/lib/resources/machine.ts'] },
  user: { path: 'test/lib/resources/accounts/user.sandbox.test.ts', imports: ['lib/resources/files/file.ts'] },
  login: { path: 'test/lib/connection/login.sandbox.test.ts', imports: ['lib/index.ts'] },
  etcd: { path: 'test/roles/etcd/certificate.sandbox.test.ts', imports: [] },
  realEtcd: { path: 'test/roles/etcd/real-etcd.servers.test.ts', imports: ['roles/etcd/index.ts'] },
  keepalived: { path: 'test/roles/keepalived/role.sandbox.test.ts', imports: ['roles/haproxy/index.ts'] },
  vars: { path: 'test/cluster/vars/every.sandbox.test.ts', imports: [] },
  docs: { path: 'test/docs/writing.sandbox.test.ts', imports: [] },
  lab: { path: 'test/e2e/site.lab.test.ts', imports: ['roles/etcd/index.ts'] },
};

test.each<[string, string[], (keyof typeof tests)[]]>([
  ['nothing', [], []],
  ['a resource', ['lib/resources/files/line.ts'], ['file', 'git']],
  ['a resource that a test in another folder imports', ['lib/resources/files/file.ts'], ['file', 'git', 'user']],
  ['a file in a folder without tests of its own', ['lib/connection/ssh/client.ts'], ['login']],
  ['a file that tests import only through lib/index.ts', ['lib/select/tags.ts'], []],
  ['a role, but not its tests with servers', ['roles/etcd/index.ts'], ['etcd']],
  ['a template of a role that another test imports', ['roles/haproxy/templates/haproxy.cfg.ejs'], ['keepalived']],
  ['a role whose name starts like another', ['roles/etcd-client/index.ts'], []],
  ['a file with a test folder of its name', ['cluster/vars.ts'], ['vars']],
  ['a page', ['docs/extending/roles.md'], ['docs']],
  ['a file at the top', ['README.md'], []],
  ['a sandbox test, but not its neighbours', [tests.file.path], ['file']],
  ['a test with servers', [tests.realEtcd.path], ['realEtcd']],
  ['a unit test, which runs anyway', [tests.line.path], []],
  ['a lab test', [tests.lab.path], []],
  ['a deleted test', ['test/lib/resources/gone.sandbox.test.ts'], []],
  ['a snapshot', ['test/roles/etcd/__snapshots__/certificate.sandbox.test.ts.snap'], ['etcd']],
  ['helpers', ['test/support/sandbox.ts', 'test/lib/resources/machine.ts'], ['file', 'git']],
  ['two files of one area', ['roles/etcd/a.ts', 'roles/etcd/b.ts'], ['etcd']],
])('a change to %s', (_, changed, expected) => {
  expect(selectTests(changed, Object.values(tests))).toEqual(expected.map((name) => tests[name].path));
});

test.each([
  ['test/lib/a.test.ts', 'unit', true],
  ['test/lib/sandbox.test.ts', 'unit', true],
  ['test/lib/a.sandbox.test.ts', 'sandbox', true],
  ['test/lib/a.servers.test.ts', 'servers', true],
  ['test/labels/a.test.ts', 'unit', true],
  ['test/e2e/a.lab.test.ts', 'lab', false],
  ['test/bench/a.sandbox.test.ts', 'sandbox', false],
  ['test/lib/helper.ts', 'unit', false],
])('%s has the tier %s; `check` runs it: %s', (file, tier, isChecked) => {
  expect([tierOf(file), isCheckedTest(file)]).toEqual([tier, isChecked]);
});
