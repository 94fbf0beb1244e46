import { expect, test } from 'vitest';
import { adminConf } from '../../../kube/paths.ts';
import { currentRun } from '../../../lib/core/run.ts';
import { type Script, sh, tasks } from '../../../lib/index.ts';
import { kubeconfig } from '../../../roles/kubeconfig/index.ts';
import { runOn } from '../../support/resource-harness.ts';
import { runRole } from '../../support/role-machine.ts';
import { sandbox } from '../../support/sandbox.ts';

const adminConfig = (key: string): string =>
  `    certificate-authority-data: Y2E=\n- name: kubernetes-admin\n    client-key-data: ${key}\n`;

async function createHost() {
  const box = await sandbox();
  const shell = async (script: Script) => (await runOn('dash', script, box.environment)).stdout.toString();
  await shell(sh`mkdir /var/lib/homes; for name in ada bob; do useradd -l -m -b /var/lib/homes "$name"; done`);
  await box.put(adminConf, adminConfig('first'), 0o600);
  const run = (users: string[], check = false) => runRole(box, kubeconfig({ users, undoDropped: 'all' }), check);
  return { box, shell, run };
}

test('a removed user loses each copy, also from before a renewal, and keeps other kubeconfigs', async () => {
  const { box, shell, run } = await createHost();
  await run(['ada', 'bob']);
  await shell(sh`runuser -u ada -- sh -c 'echo other >/var/lib/homes/ada/.kube/config.20200101T000000Z~'`);
  await box.put(adminConf, adminConfig('second'), 0o600);
  await run(['ada', 'bob']);
  const expected = {
    changed: ['command ~ada/.kube/config'],
    notes: [expect.stringContaining('valid until it expires')],
  };
  expect(await run(['bob'], true)).toEqual(expected);
  expect(await run(['bob'])).toEqual(expected);
  await run([]);
  expect(await shell(sh`cat /var/lib/homes/*/.kube/*`)).toBe('other\n');
  expect(await run([])).toEqual({ changed: [], notes: [] });
});

test('an edited copy and one without a record stay, and each run names them', async () => {
  const { box, shell, run } = await createHost();
  await run(['ada']);
  await runRole(box, kubeconfig({ users: ['bob'] }));
  await shell(sh`echo '- name: other-cluster' >>/var/lib/homes/ada/.kube/config`);
  const notes = ['ada', 'bob'].map((user) => expect.stringContaining(`~${user}/.kube/config grants cluster-admin`));
  expect(await run([])).toEqual({ changed: [], notes });
  expect(await run([])).toEqual({ changed: [], notes });
});

test('a note says when one playbook takes away the access that another has given', async () => {
  const { run } = await createHost();
  const listNotes = async (playbook: string, users: string[]) => {
    currentRun().playbook = playbook;
    return (await run(users)).notes.filter((note) => note.includes('undoDropped'));
  };
  expect(await listNotes('site', ['ada'])).toEqual([]);
  expect(await listNotes('grant', ['bob'])).toEqual([expect.stringContaining('for ada, which the playbook site')]);
  expect(await listNotes('grant', [])).toEqual([]);
});

test('without undoDropped, a user loses the file when no playbook lists the user any more', async () => {
  const { box, shell } = await createHost();
  async function listAfter(playbook: string, ...uses: string[][]) {
    currentRun().playbook = playbook;
    const step = tasks('admins', async ({ use }) => {
      for (const users of uses) await use(kubeconfig({ users }));
    });
    await runRole(box, step);
    return shell(sh`cd /var/lib/homes && echo */.kube/config`);
  }
  const [bob, both] = ['bob/.kube/config\n', 'ada/.kube/config bob/.kube/config\n'];
  await listAfter('one', ['ada', 'bob']);
  await listAfter('other', ['bob']);
  expect(await listAfter('one', [])).toBe(bob);

  // Neither of two uses in a playbook takes away the other's user.
  expect(await listAfter('other', ['bob'], ['ada'])).toBe(both);
  expect(await listAfter('other', ['bob'])).toBe(both);
});
