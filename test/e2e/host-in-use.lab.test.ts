/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/resources/accounts, lib/resources/files, lib/resources/firewall, lib/resources/schedule]
proves:
  Exit code 0 is true for a client of a host that others have configured: hosts without a cluster
*/

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hostEntry } from '../lab/host-entry.ts';
import { changed, expectSuccess, lab, runNode, type SiteRun, ssh } from './site.ts';

// Each test asks as a client would, before and after the run. None trusts konverge's own report of the state.

const host = 'xn05';
const { address, ssh: login } = hostEntry(host);
const konverge = resolve('.');
const project = mkdtempSync(join(tmpdir(), 'konverge-in-use-'));
const publicKey = (name: string): string => readFileSync(join(project, `${name}.pub`), 'utf8').trim();

const earlierWork = (): string => `set -e
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends nginx ufw cron

for name in ada tunnel shop leaver; do
  useradd -m -p '*' -s /bin/sh $name
  install -d -o $name -m 700 /home/$name/.ssh
  echo '${publicKey('current')}' >/home/$name/.ssh/authorized_keys
done
echo '${publicKey('former')}' | tee -a /home/ada/.ssh/authorized_keys >/home/ada/.ssh/authorized_keys2
echo private >/home/leaver/notes && chown leaver /home/leaver/notes && chmod 600 /home/leaver/notes

sed -i '/^PasswordAuthentication /d' /etc/ssh/sshd_config
echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/50-cloud-init.conf
printf 'AllowTcpForwarding no\\nMatch User tunnel\\n  AllowTcpForwarding no\\n' >>/etc/ssh/sshd_config

echo password=old >/etc/shop.conf && chown shop /etc/shop.conf && chmod 600 /etc/shop.conf
echo '0 3 * * * root /usr/local/bin/dump' >/etc/cron.d/backup

echo 'server { listen 5432; listen 5433; return 200 open; }' >/etc/nginx/sites-available/default
systemctl restart ssh nginx cron
ufw logging off && ufw allow 22/tcp && ufw allow 5000:6000/tcp && ufw --force enable`;

beforeAll(() => {
  for (const name of ['current', 'former'])
    execFileSync('ssh-keygen', ['-qt', 'ed25519', '-N', '', '-C', name, '-f', join(project, name)]);
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(konverge, join(project, 'node_modules/konverge'));
  writeFileSync(join(project, 'package.json'), JSON.stringify({ type: 'module' }));
  mkdirSync(join(project, 'group_vars'));
  writeFileSync(join(project, 'group_vars/all.yaml'), '{}');
  writeFileSync(
    join(project, 'hosts.ts'),
    `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { ${host}: ${JSON.stringify({ address, ssh: login })} },
  groups: {},
});`,
  );

  lab('reset', host);
  ssh(host, 'sh -s', earlierWork());
});

afterAll(() => {
  rmSync(project, { recursive: true });
  lab('stop', host);
});

/** Runs a playbook of this name, which ensures these resources. `k` is the package. */
function run(name: string, resources: string, before = ''): SiteRun {
  writeFileSync(
    join(project, `${name}.js`),
    `import * as k from 'konverge';
const role = k.tasks('${name}', ({ ensure }) => {
  ${before}
  return ensure(${resources});
});
await k.main(import.meta, k.playbook('${name}', ({ all }) => [k.play('Configure', all, [role])]));`,
  );
  return runNode([`${name}.js`, '--json'], project);
}

/** Expects exit code 0, and no change in a second run. */
function converge(...args: Parameters<typeof run>): void {
  expectSuccess(args[0], run(...args));
  expect(changed(expectSuccess(args[0], run(...args)))).toEqual([]);
}

const faultsOf = ({ failures }: SiteRun): readonly unknown[] => failures.map(({ error }) => error['id']);

function client(user: string, key: string, ...args: readonly string[]) {
  const options = ['BatchMode=yes', 'IdentitiesOnly=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null'];
  const argv = ['-F', '/dev/null', '-i', join(project, key), ...options.map((option) => `-o${option}`)];
  return spawnSync('ssh', [...argv, `${user}@${address}`, ...args], { encoding: 'utf8', input: '', timeout: 20_000 });
}

const as = (user: string, command: string): string => client(user, 'current', command).stdout.trim();

const get = (port: number): string =>
  spawnSync('curl', ['-s', '--noproxy', '*', '--connect-timeout', '2', `http://${address}:${port}/`], {
    encoding: 'utf8',
  }).stdout;

const reloadingSshd = "config, k.service('ssh', { reloadOn: [config] })";

test("sshd offers no password once that is declared, despite the image's drop-in", () => {
  const offersPassword = () => /Permission denied \(.*password/.test(client('nobody', 'former', 'true').stderr);
  expect(offersPassword()).toBe(true);

  const inMainFile =
    "const config = k.line('/etc/ssh/sshd_config', { line: 'PasswordAuthentication no', before: /^Match / });";
  expect(faultsOf(run('passwords', reloadingSshd, inMainFile))).toEqual(['sshd-setting-ignored']);

  const inDropIn =
    "const config = k.file('/etc/ssh/sshd_config.d/00-own.conf', { content: 'PasswordAuthentication no\\n' });";
  converge('passwords', reloadingSshd, inDropIn);
  expect(offersPassword()).toBe(false);
});

test('a global setting leaves the restriction of a Match block', () => {
  const canForward = (user: string) => client(user, 'current', '-W', '127.0.0.1:22').stdout.startsWith('SSH-');
  expect(['ada', 'tunnel'].map(canForward)).toEqual([false, false]);

  const line = "{ line: 'AllowTcpForwarding yes', match: /^\\s*AllowTcpForwarding / }";
  converge('forwarding', reloadingSshd, `const config = k.line('/etc/ssh/sshd_config', ${line});`);
  expect(['ada', 'tunnel'].map(canForward)).toEqual([true, false]);
});

test('a private file stays private, and its owner reads the new content', () => {
  converge('private', "k.file('/etc/shop.conf', { content: 'password=new\\n' })");
  expect(['shop', 'ada'].map((user) => as(user, 'cat /etc/shop.conf'))).toEqual(['password=new', '']);
});

test('a revoked key logs in through no file', () => {
  const canLogIn = (key: string) => client('ada', key, 'true').status === 0;
  expect(canLogIn('former')).toBe(true);

  converge('revoke', `k.authorizedKeysAbsent('ada', ['${publicKey('former')}'])`);
  expect(['current', 'former'].map(canLogIn)).toEqual([true, false]);
});

test("the next user with a removed user's uid cannot read that home", () => {
  const uid = ssh(host, 'id -u leaver');
  converge('leaver', "k.userAbsent('leaver')");

  converge('joiner', `k.user('joiner', { uid: ${uid} }), k.authorizedKeys('joiner', ['${publicKey('current')}'])`);
  expect(as('joiner', 'id -u; cat /home/leaver/notes')).toBe(uid);
});

test('sudo lists a rule once its run has succeeded', () => {
  const rule = (name: string) =>
    `k.file('/etc/sudoers.d/${name}', { content: 'ada ALL=NOPASSWD: /usr/bin/uptime\\n', mode: 0o440 })`;
  expect(faultsOf(run('sudo', rule('ada.conf')))).toEqual(['ignored-file']);

  converge('sudo', rule('ada'));
  expect(as('ada', 'sudo -nl')).toContain('/usr/bin/uptime');
});

test('a port is closed once its run has succeeded, despite a rule for its range', () => {
  expect(get(5432)).toBe('open');
  expect(faultsOf(run('ports', "k.firewallRuleAbsent('5432/tcp')"))).toEqual(['firewall-exception']);

  converge('ports', "k.firewallRule('5432/tcp', { action: 'reject' })");
  expect([5432, 5433].map(get)).toEqual(['', 'open']);
});

test('a job does not replace the jobs of its file', () => {
  const job = "k.cronJob('backup', { schedule: '0 4 * * *', run: k.sh`true` })";
  expect(faultsOf(run('cron', job))).toEqual(['cron-jobs-replaced']);
  expect(ssh(host, 'cat /etc/cron.d/backup')).toContain('/usr/local/bin/dump');
});

test('a job whose copy fails does not remove the original', () => {
  ssh(host, 'echo order >/srv/orders');
  converge(
    'archive',
    "k.timer('archive', { onCalendar: 'yearly', run: k.sh`cp /srv/orders /mnt/missing/; rm /srv/orders` })",
  );
  expect(ssh(host, 'systemctl start archive 2>/dev/null || echo failed; cat /srv/orders')).toBe('failed\norder');
});
