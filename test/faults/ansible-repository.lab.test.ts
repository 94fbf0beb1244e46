/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [commands/init, docs/examples/ansible-repository, lib/ansible, starter/ansible]
proves:
  An Ansible repository with ported roles and Ansible steps: hosts without a cluster
*/

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { isChange, type RunEvent } from '../../lib/report/events.ts';
import { lab, listBoots, ssh } from '../e2e/site.ts';
import { createRepository, exampleHosts } from '../lab/ansible-repository.ts';
import { users } from '../lab/layout.ts';
import { pack } from '../lab/quick-start.ts';

const work = mkdtempSync(join(tmpdir(), 'konverge-repository-'));
let repository: ReturnType<typeof createRepository>;

beforeAll(() => {
  lab('reset', ...Object.values(exampleHosts));
  for (const host of Object.values(exampleHosts))
    ssh(host, 'apt-get update -qq && apt-get install -qqy python3 openssl');
  repository = createRepository(work);
  const { run } = repository;
  run('npm', 'install', '--prefix', '.', '--silent', '--prefer-offline', '--no-audit', '--no-fund', pack(work));
  run('npx', 'konverge', 'init', '--plain');
});
afterAll(() => rmSync(work, { recursive: true }));

const konverge = (...args: readonly string[]): string => repository.run('npx', 'konverge', ...args);

function listChanges(...args: readonly string[]): readonly string[] {
  const output = konverge(...args, '--json', '--diff');
  expect(output).not.toContain('example-backup-token');
  const events: RunEvent[] = output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  return events
    .flatMap((event) =>
      event.type === 'resource' && isChange(event) ? [`${event.host} ${event.role}: ${event.id}`] : [],
    )
    .toSorted();
}

const onBothHosts = (...changes: readonly string[]): readonly string[] =>
  Object.keys(exampleHosts)
    .flatMap((host) => changes.map((change) => `${host} ${change}`))
    .toSorted();

const changes = [
  'motd: /etc/motd',
  'accounts: Create the operators',
  'backup: Store the encryption token',
  'backup: Install the units',
];

it("the project from init runs the repository's playbook, whose dry run lists the changes of all three roles", () => {
  const tasks = ['Write the message of the day', ...changes.slice(1).map((change) => change.split(': ')[1])];
  expect(listChanges('site', '--check')).toEqual(onBothHosts(...tasks.map((task) => `site.yml: ${task}`)));
});

it('the migrated project compiles, and --check lists the changes of all three roles', () => {
  repository.migrate();
  expect(repository.run('npx', 'tsc')).toBe('');
  expect(listChanges('site', '--check')).toEqual(onBothHosts(...changes));
});

it('the first run makes them, and the second changes nothing', () => {
  expect(listChanges('site')).toEqual(onBothHosts(...changes, 'backup: Restart the timer'));
  expect(ssh(exampleHosts.db_01, 'systemctl start backup && cat /root/backup-token')).toBe('example-backup-token');
  expect(ssh(exampleHosts.db_01, 'systemctl cat backup.timer')).toContain('OnCalendar=hourly');
  expect(listChanges('site')).toEqual([]);
});

it('ansible-playbook still runs the original, and changes nothing', () => {
  expect(
    repository.run('ansible-playbook', 'site.yml').match(/ok=5 +changed=0 +unreachable=0 +failed=0/g),
  ).toHaveLength(2);
});

it('the playbook as one step, with the ported role left out, changes nothing and corrects drift once', () => {
  writeFileSync(
    join(repository.folder, 'playbooks/whole.ts'),
    `import { main, play, playbook } from 'konverge';
import { ansiblePlaybook } from 'konverge/ansible';
import { motd } from '../roles/motd/index.ts';
const steps = [ansiblePlaybook('site.yml', { without: ['motd'] }), motd.for(({ vars }) => vars)];
await main(import.meta, playbook('whole', ({ all }) => [play('Site', all, steps)]));`,
  );
  expect(listChanges('whole', '--check')).toEqual([]);
  ssh(exampleHosts.web_01, 'rm /etc/motd');
  expect(listChanges('whole')).toEqual(['web_01 motd: /etc/motd']);
});

it('a task without become has the environment of an SSH login', () => {
  writeFileSync(
    join(repository.folder, 'playbooks/session.ts'),
    `import { main, play, playbook } from 'konverge';
import { ansibleModule } from 'konverge/ansible';
import type { inventory } from '../hosts.ts';
const step = ansibleModule('shell', { cmd: 'env >session-env' }, { become: false });
await main(import.meta, playbook<typeof inventory>('session', ({ group }) => [play('Session', group('web'), [step])]));`,
  );
  ssh(exampleHosts.web_01, 'echo LAB_SETTING=from-pam >>/etc/environment');
  konverge('session');
  expect(ssh(exampleHosts.web_01, `cat ~${users.sudoer}/session-env`)).toContain('LAB_SETTING=from-pam');
});

it('a step can reboot, run an asynchronous task, and restart a service of konverge once', () => {
  const { folder } = repository;
  mkdirSync(join(folder, 'roles/maintenance/tasks'), { recursive: true });
  writeFileSync(
    join(folder, 'roles/maintenance/tasks/main.yml'),
    `- { command: touch /root/done creates=/root/done, async: 120, poll: 1, register: first }
- { reboot: { boot_time_command: cut -d' ' -f22 /proc/1/stat, reboot_command: systemctl reboot }, when: first is changed }`,
  );
  writeFileSync(
    join(folder, 'playbooks/maintain.ts'),
    `import { type AnyResource, main, play, playbook, service } from 'konverge';
import { ansibleRole } from 'konverge/ansible';
import type { inventory } from '../hosts.ts';
const notify = (step: AnyResource) => service('ssh', { running: true, restartOn: [step] });
await main(import.meta, playbook<typeof inventory>('maintain', ({ group }) => [play('Maintain', group('web'), [ansibleRole('maintenance', { notify })])]));`,
  );
  const boots = listBoots(exampleHosts.web_01).length;
  expect(listChanges('maintain')).toEqual(['command', 'reboot', 'ssh'].map((id) => `web_01 maintenance: ${id}`));
  expect(listBoots(exampleHosts.web_01)).toHaveLength(boots + 1);
  expect(listChanges('maintain')).toEqual([]);
});
