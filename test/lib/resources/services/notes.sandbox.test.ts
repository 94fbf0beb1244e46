import { expect, onTestFinished, test, vi } from 'vitest';
import { file, service, sh, timer, unit } from '../../../../lib/index.ts';
import { machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

const body = '[Service]\nExecStart=/bin/sleep infinity\n';
const units = '/usr/lib/systemd/system';
const notes = (...texts: string[]) => texts.map((text) => expect.stringContaining(text));

test('a unit that is meant to stay down, or to restart, gets a note if it will not', async () => {
  const files = {
    [`${units}/pulled.service`]: body,
    [`${units}/multi-user.target.d/pull.conf`]: '[Unit]\nWants=pulled.service\n',
    [`${units}/app.service`]: `[Unit]\nRequires=app.socket\n${body}`,
    [`${units}/app.socket`]: '[Socket]\nListenStream=/run/app\n',
    [`${units}/skipped.service`]: `[Unit]\nConditionPathExists=/none\n${body}Type=oneshot\nRemainAfterExit=yes\n`,
  };
  const host = await machine('dash', await withSystemd(files));
  expect(await host.notes(service('pulled', { enabled: false }))).toEqual(notes('multi-user.target from starting'));
  expect(await host.notes(service('pulled', { enabled: false, masked: true }))).toEqual([]);

  await host.sh(sh`systemctl start app`);
  const stopped = service('app', { enabled: false, running: false });
  expect(await host.notes(stopped)).toEqual(notes('app.socket is active'));
  await host.ensure(service('app.socket', { running: false }));
  expect(await host.notes(stopped)).toEqual([]);

  const restartOn = [file('/etc/app.conf', { content: '' })];
  expect(await host.notes(service('ngnix', { restartOn }))).toEqual(notes('there is no unit ngnix'));
  expect(await host.notes(service('ngnix', { restartOn, running: 'any' }))).toEqual([]);
  expect(await host.notes(unit('ngnix.service', { dropIn: 'a', content: '[Service]\n' }))).toEqual(notes('no effect'));
  await expect(host.ensure(service('skipped', { running: true }))).rejects.toThrow('exited right after starting');
});

test('unit manages a template, and reports the lines that systemd ignores', async () => {
  const host = await machine('dash', await withSystemd());
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warnings.mockRestore());
  const template = (line: string) => unit('app@.service', { content: `${body}${line}\n` });
  await host.ensure(template('Usr=%i'));
  expect(warnings.mock.calls.map(([text]) => text)).toEqual([
    expect.stringMatching(/app@\.service:3: Unknown key (name )?'Usr'/),
  ]);

  // A run is killed between the write and the reload.
  await host.sh(sh`systemctl start app@a; printf '%sNice=1\n' ${body} >/etc/systemd/system/app@.service`);
  expect(await host.ensure(template('Nice=1'))).toEqual(['reload systemd (loaded unit is outdated)']);
});

test('timer names a schedule that has passed, and a drop-in that replaces it', async () => {
  const host = await machine('dash', await withSystemd());
  const past = timer('job', { onCalendar: '2020-01-01', run: sh`true` });
  expect(await host.notes(past)).toEqual(notes('will not run again'));
  const future = timer('job', { onCalendar: 'yearly', run: sh`true` });
  expect(await host.notes(future)).toEqual([]);
  await host.ensure(unit('job.service', { dropIn: 'nice', content: '[Service]\nNice=1\n' }));
  await host.ensure(unit('job.timer', { dropIn: 'override', content: '[Timer]\nOnCalendar=\nOnCalendar=yearly\n' }));
  expect(await host.notes(future)).toEqual(notes('job.timer.d/override.conf replaces'));
});

test('notes the warnings of a validation that passes', async () => {
  const host = await machine('dash', await withSystemd({ '/etc/systemd/system/web@.service': body }));
  const warning = 'nginx: [warn] conflicting server name "shop" on 0.0.0.0:80, ignored';
  const start = (name: string, output: string) =>
    host.notes(service(name, { running: true, validate: sh`echo ${output} >&2; echo syntax is ok` }));
  expect(await start('web@a', warning)).toEqual([`the configuration of web@a is valid, but has warnings:\n${warning}`]);
  expect(await start('web@b', '0 warnings')).toEqual([]);
});
