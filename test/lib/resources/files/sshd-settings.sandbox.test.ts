import { describe, expect, it } from 'vitest';
import { absent, block, file, line, secret, sh } from '../../../../lib/index.ts';
import { shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { sandboxHost } from '../../../support/sandbox-host.ts';
import { machine } from '../machine.ts';

const main = '/etc/ssh/sshd_config';
const cloud = `${main}.d/50-cloud-init.conf`;
const late = `${main}.d/99-own.conf`;
const folders = ['/run', '/etc/ssh'];
const include = `Include ${main}.d/*.conf\n`;
const prepare = sh`mkdir /run/sshd; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key`;
const noPasswords = line(main, { line: 'PasswordAuthentication no', match: /^#?PasswordAuthentication / });

async function sshdMachine(shell: Parameters<typeof machine>[0] = 'dash') {
  const host = await machine(shell, await sandbox({ folders }));
  await host.sh(prepare);
  await host.put(main, include);
  return host;
}

const losesTo = (number: number, path: string) => [expect.stringContaining(`because line ${number} of ${path} sets`)];

describe.each(shells)('under %s', (shell) => {
  it('names the line that wins over line, block and file', async () => {
    const host = await sshdMachine(shell);
    await host.put(cloud, '# cloud-init\r\n\r\n  passwordauthentication=yes\r\nMaxAuthTries 9\r\n');
    expect(await host.finalFaults(noPasswords)).toEqual([
      `sshd-setting-ignored: sshd ignores passwordauthentication in line 2 of ${main}, because line 3 of ${cloud} sets another value, and wins`,
    ]);
    expect(await host.finalFaults(line(main, { line: 'X11Forwarding yes' })), 'another line of that file').toEqual([]);
    expect(await host.finalFaults(block(main, { name: 'a', content: 'MaxAuthTries 3' }))).toEqual(losesTo(4, cloud));
    expect(await host.finalFaults(file(late, { content: 'UseDNS yes\nMaxAuthTries 3\n' }))).toEqual(losesTo(4, cloud));
    expect(await host.finalFaults(file(`${main}.d/00-own.conf`, { content: 'MaxAuthTries 3\n' }))).toEqual([]);
  });
});

it.each([
  ['Ciphers aes128-ctr', 'Ciphers aes256-ctr'],
  ['LogLevel INFO', 'LogLevel DEBUG3'],
  ['ChallengeResponseAuthentication no', 'KbdInteractiveAuthentication yes'],
  ['KbdInteractiveAuthentication no', 'ChallengeResponseAuthentication yes'],
  ['DebianBanner yes', 'DebianBanner no'],
  ['SetEnv A=1', 'SetEnv A=2'],
  ['Match all\nX11Forwarding yes', 'X11Forwarding no'],
])('%j wins over %j', async (other, own) => {
  const host = await sshdMachine();
  await host.put(cloud, `${other}\n`);
  expect(await host.finalFaults(line(main, { line: own }))).toEqual(losesTo(other.split('\n').length, cloud));
});

it.each([
  ['PermitRootLogin without-password', 'PermitRootLogin prohibit-password'],
  ['LoginGraceTime 2m', 'logingracetime = "120" # seconds'],
  ['Port 22', 'Port 2222'],
  ['AllowUsers ada', 'AllowUsers bob eve'],
  ['AcceptEnv LANG', 'AcceptEnv LC_*'],
  ['ListenAddress 127.0.0.1', 'ListenAddress ::1'],
  ['Subsystem a /bin/a', 'Subsystem b /bin/b'],
  ['Match User ada\nX11Forwarding yes', 'X11Forwarding no'],
  ['X11Forwarding yes', 'Match User ada\nX11Forwarding no'],
  ['X11Forwarding yes', 'Match all\nX11Forwarding no'],
  ['Protocol 1', 'Protocol 2'],
  ['', 'AuthorizedKeysCommand /bin/true\nAuthorizedKeysCommandUser nobody'],
])('%j and %j are no fault', async (other, own) => {
  const host = await sshdMachine();
  await host.put(cloud, `${other}\n`);
  expect(await host.finalFaults(file(late, { content: `${own}\n` }))).toEqual([]);
});

it('finds an earlier line, a later Match all, a file that is not included and an invalid line', async () => {
  const host = await sshdMachine();
  await host.put(main, 'passwordauthentication\tyes\nMaxAuthTries 2\nMatch all\nMaxAuthTries 5\n');
  expect(await host.finalFaults(noPasswords)).toEqual(losesTo(1, main));
  expect(await host.finalFaults(line(main, { line: 'MaxAuthTries 2' }))).toEqual(losesTo(5, main));

  const port = file(late, { content: 'Port 2222\n' });
  expect(await host.finalFaults(port)).toEqual([expect.stringContaining('no Include above the first Match')]);
  await host.put(main, `Match User ada\nInclude ${late}\n`);
  expect(await host.finalFaults(file(late, { content: 'X11Forwarding yes\n' })), 'for one Match').toEqual([]);

  expect(await host.finalFaults(line(main, { line: 'PermitRootLogn no' }))).toEqual([
    `sshd-config-invalid: sshd rejects line 1 of ${main}, so it can neither reload nor start`,
  ]);
});

it('does not make a setting global that may be meant for a Match', async () => {
  const web = await sandboxHost();
  const unclear = 'may be global, or meant for the Match in line 1';
  const command = 'ForceCommand internal-sftp';
  await web.box.put(main, '');
  for (const setting of [line(main, { line: command }), block(main, { name: 'a', content: command })])
    await expect(web.run(({ ensure }) => ensure(line(main, { line: 'Match User a' }), setting))).rejects.toThrow(
      unclear,
    );
  expect(await web.box.get(main)).toBe('Match User a\n');

  await web.box.put(main, 'Match User a\nMaxSessions 2\n');
  const sessions = line(main, { line: 'MaxSessions 3', match: /^MaxSessions/ });
  await expect(web.run(({ ensure }) => ensure(sessions))).rejects.toThrow(unclear);
});

it('does not move a global line that is already below a Match', async () => {
  const host = await sshdMachine();
  const text = 'Match User ada\nPasswordAuthentication no\n# BEGIN a (konverge)\nMaxAuthTries 3\n# END a (konverge)\n';
  await host.put(main, text);
  const limited = [expect.stringContaining('applies only to the Match in line 1')];
  expect(await host.finalFaults(noPasswords)).toEqual(limited);
  expect(await host.finalFaults(block(main, { name: 'a', content: 'MaxAuthTries 3' }))).toEqual(limited);
  expect(await host.finalFaults(line(main, { line: 'PasswordAuthentication no', after: /^Match / }))).toEqual([]);
  expect(await host.get(main)).toBe(text);

  expect(await host.finalFaults(line(main, { line: 'PasswordAuthentication no', before: /^Match / }))).toEqual([]);
  expect(await host.sh(sh`sshd -T`)).toMatch(/^PasswordAuthentication no$/im);
});

it('keeps a secret out of the output and the arguments of sshd', async () => {
  const host = await sshdMachine();
  await host.stub('sshd', 'echo "$@" >>"$MEMORY/arguments"; exec /usr/sbin/sshd "$@"');
  await host.put(cloud, 'SetEnv A=1\n');
  const own = file(late, { content: secret('SetEnv TOKEN=hunter2-long\n'), mode: 0o600 });
  expect(await host.finalFaults(own)).toEqual(losesTo(1, cloud));
  expect(JSON.stringify(await host.read(own.probe)) + (await host.sh(sh`cat "$MEMORY/arguments"`))).not.toContain(
    'hunter2',
  );
});

it('finds no fault on a host without sshd', async () => {
  const host = await machine('dash', await sandbox({ folders, layers: ['/usr/sbin'] }));
  await host.sh(sh`rm /usr/sbin/sshd`);
  await host.put(main, 'passwordauthentication yes\n');
  expect(await host.finalFaults(noPasswords)).toEqual([]);
});

it('adds nothing to the probe of another file', () => {
  for (const path of ['/etc/motd', `${main}.d/banner`, '/srv/sshd_config'])
    expect(file(path, { content: '' }).probe.script.text).not.toContain('print_sshd_settings');
});

describe('at the end of a run', () => {
  async function cloudHost() {
    const host = await sandboxHost({ folders });
    await host.shell(prepare);
    await host.box.put(main, include);
    await host.box.put(cloud, 'PasswordAuthentication yes\n');
    return host;
  }
  const ignored = { code: 'NotInEffect', details: { id: 'sshd-setting-ignored' } };

  it('fails the host, also if several edits share a round trip, and in the next run', async () => {
    const { run } = await cloudHost();
    const edits = [line(main, { line: 'UseDNS no' }), noPasswords, line(main, { line: 'MaxAuthTries 3' })];
    await expect(run(({ ensure }) => ensure(edits))).rejects.toMatchObject(ignored);
    await expect(run(({ ensure }) => ensure(edits))).rejects.toMatchObject(ignored);
  });

  it.each([
    ['removes', absent(cloud)],
    ['corrects', line(cloud, { line: 'PasswordAuthentication no', match: /^Password/ })],
    ['declares', file(cloud, { content: 'PasswordAuthentication yes\n' })],
  ])('passes if a later step %s the drop-in', async (_, repair) => {
    const { run } = await cloudHost();
    const changes = await run(async ({ ensure }) => {
      await ensure(noPasswords);
      await ensure(repair);
    });
    expect(changes).toContain(`line ${noPasswords.id}`);
  });
});
