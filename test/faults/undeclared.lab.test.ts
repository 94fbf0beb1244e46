/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/engine/undeclared, lib/resources/records, lib/resources/subjects]
proves:
  Naming and removing what is no longer declared: hosts without a cluster
*/

import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { repository } from '../docs/pages.ts';
import { lab, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';

const host = 'xn05';
const { address, ssh: login } = hostEntry(host);
const konverge = { id: 'shop', accept: ['empty-group'] };
const project = repository(
  new Map([
    ['package.json', JSON.stringify({ type: 'module', konverge })],
    ['group_vars/all.yaml', '{}'],
  ]),
);
const keyOf = (name: string): string => join(project, `${name}.key`);

const imports = `import { absent, authorizedKeys, authorizedKeysAbsent, cronJob, cronJobAbsent, file, firewallRule, firewallRuleAbsent, main,
  membershipAbsent, play, playbook, service, sh, tasks, timer, timerAbsent, unit, unitAbsent, user, userAbsent } from 'konverge';`;

function writeInventory(group: string, connection: object = { ssh: login }): void {
  const definition = { hosts: { [host]: { address, ...connection } }, groups: { web: [], queue: [], [group]: [host] } };
  writeFileSync(
    join(project, 'hosts.ts'),
    `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({ vars: groupVars('group_vars', z.strictObject({})), ...${JSON.stringify(definition)} });`,
  );
}

function writeProject(isEdited: boolean, pasted = ''): void {
  writeInventory(isEdited ? 'web' : 'queue');
  const keys = Object.fromEntries(['ada', 'bob'].map((name) => [name, readFileSync(`${keyOf(name)}.pub`, 'utf8')]));
  writeFileSync(
    join(project, 'site.ts'),
    `${imports}
const isEdited = ${isEdited};
const keys = ${JSON.stringify(keys)};
const names = isEdited ? ['ada'] : ['ada', 'bob'];
const version = isEdited ? 'two' : 'one';
const role = (name, ...resources) => tasks(name, ({ ensure }) => ensure(resources));
const daemon = (name) => [
  unit(name + '.service', { content: '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n' }),
  service(name, { enabled: true, running: true }),
];
const vhost = file('/etc/nginx/conf.d/' + version + '.conf', { content: 'server { listen 8081; return 200 ' + version + '; }' });
await main(import.meta, playbook('site', ({ all, group }) => [
  play('Configure', all, [
    role('cleanup',
${pasted}
    ),
    role('admins',
      names.map((name) => [user(name, { groups: isEdited ? [] : ['sudo'] }), authorizedKeys(name, [keys[name]])]),
      user('shared'),
      authorizedKeys('shared', names.map((name) => keys[name])),
    ),
    role('web', vhost, service('nginx', { enabled: true, running: true, reloadOn: [vhost] })),
    role('jobs',
      cronJob('report-' + version, { schedule: '0 3 * * *', run: sh\`true\` }),
      timer('prune-' + version, { onCalendar: 'daily', run: sh\`true\` }),
      daemon('worker-' + version),
    ),
    role('ports', firewallRule('8081/tcp'), !isEdited && firewallRule('8082/tcp'), firewallRule('5432/tcp', isEdited ? { from: '10.77.0.46' } : {})),
    ...(isEdited ? [] : [role('metrics', daemon('metrics'))]),
  ]),
  play('Run the queue', group('queue'), [role('queue', daemon('queue'))]),
]));`,
  );
}

function site(exitCode: number | null, ...flags: readonly string[]): string {
  const args = ['--import', 'tsx', 'site.ts', ...flags];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: project,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1' },
  });
  if (status !== exitCode) throw new Error(`exit code ${status} instead of ${exitCode}:\n${stdout}${stderr}`);
  return stdout;
}

function canLogIn(key: string, account: string): boolean {
  const options = ['BatchMode=yes', 'IdentitiesOnly=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null'];
  const args = ['-F', '/dev/null', '-i', keyOf(key), ...options.map((option) => `-o${option}`)];
  return spawnSync('ssh', [...args, `${account}@${address}`, 'true']).status === 0;
}

const get = (port: number): string =>
  spawnSync('curl', ['-s', '--noproxy', '*', '--connect-timeout', '3', `http://${address}:${port}/`], {
    encoding: 'utf8',
  }).stdout;

const observe = () => ({
  logins: [canLogIn('ada', 'shared'), canLogIn('bob', 'bob'), canLogIn('bob', 'shared')],
  groups: ssh(host, 'id -nG ada'),
  ports: [get(8082), get(5432)],
  units: ssh(host, 'systemctl is-active worker-one prune-one.timer metrics queue | sort -u'),
  jobs: ssh(host, 'cd /etc/cron.d && echo report-*'),
});

const listCode = (output: string): readonly string[] =>
  output.split('\n').filter((line) => /^ {2}\w.*\), \/\/ /.test(line));

beforeAll(() => {
  for (const name of ['ada', 'bob'])
    execFileSync('ssh-keygen', ['-qt', 'ed25519', '-N', '', '-C', name, '-f', keyOf(name)]);
  lab('reset', host);
  ssh(
    host,
    `set -e
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends nginx ufw cron
echo 'server { listen 8082; listen 5432; return 200 open; }' >/etc/nginx/sites-available/default
systemctl restart nginx cron
ufw logging off && ufw allow 22/tcp && ufw --force enable`,
  );
});

afterAll(() => rmSync(project, { recursive: true }));

test('ten edits are named, and the printed code removes what they have left', () => {
  writeProject(false);
  expect(listCode(site(0))).toEqual([]);
  expect(site(0, '--check', '--exit-code')).toContain('Nothing to do');

  writeProject(true);
  // The keys and the rule for 5432 fail the host.
  const code = listCode(site(2));
  // `userAbsent` stands for bob's own key and his membership.
  expect(code).toHaveLength(14);
  expect(listCode(site(2, '--check', '--exit-code'))).toEqual(code);
  expect(get(8081)).toBe('one');
  expect(observe()).toEqual({
    logins: [true, true, true],
    groups: 'ada sudo',
    ports: ['open', 'open'],
    units: 'active',
    jobs: 'report-one report-two',
  });

  writeProject(true, code.join('\n'));
  expect(listCode(site(0))).toEqual([]);
  expect(observe()).toEqual({
    logins: [true, false, false],
    groups: 'ada',
    ports: ['', ''],
    units: 'inactive',
    jobs: 'report-two',
  });
  // nginx does not watch the removed file.
  ssh(host, 'systemctl restart nginx');
  expect(get(8081)).toBe('two');
  expect(site(0)).toContain('Nothing to do');

  writeProject(true);
  expect(site(0, '--check', '--exit-code')).toContain('Nothing to do');
});

test('without root, names a file of a run that was killed', () => {
  writeInventory('web', { ssh: { ...login, user: 'ada', identity: keyOf('ada') }, become: { method: 'none' } });
  const write = (body: string) =>
    writeFileSync(
      join(project, 'site.ts'),
      `${imports}
await main(import.meta, playbook('site', ({ all }) => [play('Configure', all, [tasks('home', async ({ ensure }) => { ${body} })])]));`,
    );
  write(`const [{ status }] = await ensure(file('/home/ada/notes', { content: '' }));
if (status === 'changed') process.kill(process.pid, 'SIGKILL');`);
  site(null);
  write('');
  expect(listCode(site(0))).toEqual(["  absent('/home/ada/notes'), // file /home/ada/notes"]);
  expect(ssh(host, 'stat -c %U:%a /home/ada/.local/state/konverge/records/playbooks/*')).toBe('ada:600');
});
