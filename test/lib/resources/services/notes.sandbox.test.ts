import { expect, onTestFinished, test, vi } from 'vitest';
import { describeFault } from '../../../../lib/core/faults.ts';
import { type AnyResource, service, sh, timer, unit } from '../../../../lib/index.ts';
import { machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const body = '[Service]\nExecStart=/bin/sleep infinity\n';
const units = '/usr/lib/systemd/system';
const reopen = sh`systemctl daemon-reload; systemctl stop ssh.service; systemctl restart ssh.socket; systemctl start ssh.service`;
const notes = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));

test('a unit that is meant to stay down gets a note if it will not', async () => {
  const files = {
    [`${units}/pulled.service`]: body,
    [`${units}/multi-user.target.d/pull.conf`]: '[Unit]\nWants=pulled.service\n',
    [`${units}/app.service`]: `[Unit]\nRequires=app.socket\n${body}`,
    [`${units}/app.socket`]: '[Socket]\nListenStream=/run/app\n',
    [`${units}/skipped.service`]: `[Unit]\nConditionPathExists=/none\n${body}Type=oneshot\nRemainAfterExit=yes\n`,
  };
  const host = await machine('dash', await withSystemd(files));
  expect(await host.notes(service('pulled', { enabled: false }))).toEqual(notes('multi-user.target from starting'));
  expect(await host.notes(service('pulled', { enabled: false, masked: true }))).toEqual(notes('is still running'));

  await host.sh(sh`systemctl start app`);
  const stopped = service('app', { running: false });
  expect(await host.notes(stopped)).toEqual(notes('app.socket is active'));
  await host.ensure(service('app.socket', { running: false }));
  expect(await host.notes(stopped)).toEqual([]);

  await expect(host.ensure(service('skipped', { running: true }))).rejects.toThrow('exited right after starting');
});

test('unit manages a template, and reports the lines that systemd ignores', async () => {
  const host = await machine('dash', await withSystemd());
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warnings.mockRestore());
  const template = (line: string) => unit('app@.service', { content: `${body}${line}\n` });
  await host.ensure(template('FutureSetting=%i'));
  expect(warnings.mock.calls.map(([text]) => text)).toEqual([
    expect.stringMatching(/app@\.service:3: Unknown key (name )?'FutureSetting'/),
  ]);

  // A run is killed between the write and the reload.
  await host.sh(sh`systemctl start app@a; printf '%sNice=1\n' ${body} >/etc/systemd/system/app@.service`);
  expect(await host.ensure(template('Nice=1'))).toEqual(['reload systemd (loaded unit is outdated)']);
});

test('timer names a schedule that has passed', async () => {
  const host = await machine('dash', await withSystemd());
  const past = timer('job', { onCalendar: '2020-01-01', run: sh`true` });
  expect(await host.notes(past)).toEqual(notes('will not run again'));
  const future = timer('job', { onCalendar: 'yearly', run: sh`true` });
  expect(await host.notes(future)).toEqual([]);
});

test('notes the warnings of a validation that passes', async () => {
  const host = await machine('dash', await withSystemd({ '/etc/systemd/system/web@.service': body }));
  const warning = 'nginx: [warn] conflicting server name "shop" on 0.0.0.0:80, ignored';
  const start = (name: string, output: string) =>
    host.notes(service(name, { running: true, validate: sh`echo ${output} >&2; echo syntax is ok` }));
  expect(await start('web@a', warning)).toEqual([`the configuration of web@a is valid, but has warnings:\n${warning}`]);
  expect(await start('web@b', '0 warnings')).toEqual([]);
});

test("sshd's unit has a fault until ssh.socket listens on the configured port (Ubuntu's generator is a stub)", async () => {
  const box = await withSystemd({
    [`${units}/ssh.service`]:
      '[Service]\nExecStart=/usr/sbin/sshd -D\nType=notify\nKillMode=process\nRuntimeDirectory=sshd\n',
    [`${units}/ssh.socket`]: '[Socket]\nListenStream=22\n',
    '/etc/ssh/sshd_config': 'HostKey /run/host-key\n',
  });
  // The scripts also enter the network namespace of systemd.
  const wrap = [...(box.environment.wrap ?? []), 'nsenter', '--net=/proc/1/ns/net'];
  const host = await machine('dash', { ...box, environment: { ...box.environment, wrap } });
  await host.sh(sh`ssh-keygen -q -t ed25519 -N '' -f /run/host-key; systemctl start ssh.socket ssh.service`);
  const sshd: AnyResource = service('ssh.service', { running: true });
  const faults = async () => {
    await host.ensure(sshd);
    return sshd.probe.faults?.(await host.read(sshd.probe)).map(describeFault);
  };
  expect(await faults()).toEqual([]);

  await host.sh(sh`echo Port 2200 >>/etc/ssh/sshd_config; systemctl restart ssh.service`);
  expect(await faults()).toEqual(notes('for *:2200, but ssh.socket listens on *:22; set ListenStream='));

  await host.sh(sh`mkdir /etc/systemd/system/ssh.socket.d; cd /etc/systemd/system/ssh.socket.d
printf '[Socket]\nListenStream=2200\n' >more.conf; ${reopen}`);
  expect([await faults(), await host.notes(sshd)], 'with a further port').toEqual([[], notes('*:22, *:2200')]);
  await host.sh(sh`rm -r /etc/systemd/system/ssh.socket.d; ${reopen}`);

  const generators = '/usr/lib/systemd/system-generators';
  await host.sh(sh`mount -t tmpfs tmpfs ${generators}`);
  const generate = `mkdir "$1/ssh.socket.d"; printf '[Socket]\\nListenStream=\\nListenStream=2200\\n' >"$1/ssh.socket.d/a.conf"`;
  await host.sh(
    sh`cd ${generators}; printf '#!/bin/sh\n%s\n' ${generate} >sshd-socket-generator; chmod +x sshd-socket-generator`,
  );
  await host.sh(sh`systemctl daemon-reload`);
  const [note = ''] = (await faults()) ?? [];
  expect(note).toContain('ssh.socket has not opened its port; run');

  await host.sh(sh`sh -c ${note.split('`')[1] ?? 'false'}`);
  expect(await faults()).toEqual([]);
  expect(await host.sh(sh`ss -Hltn`)).toMatch(/^[^\n]*:2200 [^\n]*$/);

  await host.sh(sh`sed -i /^Port/d /etc/ssh/sshd_config`);
  expect(await faults()).toEqual(notes('for *:22, but ssh.socket listens on *:2200'));
  await host.sh(sh`rm ${generators}/sshd-socket-generator`);
  expect(await faults(), 'with a port that only the socket sets').toEqual([]);
});
