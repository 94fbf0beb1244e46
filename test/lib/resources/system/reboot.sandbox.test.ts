// systemctl, rpm and the boot id are stubs here. test/faults/system-resources.lab.test.ts reboots hosts of the lab.

import { expect, it } from 'vitest';
import { asKonvergeError, connectionLost, refused } from '../../../../lib/core/errors.ts';
import type { Writer } from '../../../../lib/resources/contract.ts';
import { file } from '../../../../lib/resources/files/file.ts';
import { prepareChange } from '../../../../lib/resources/handlers/watch.ts';
import { type RebootOptions, reboot, rebootAndWait } from '../../../../lib/resources/system/reboot.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { changedOnly, localWriter, probeOn, type Shell } from '../../../support/resource-harness.ts';
import { badInput, expectFailure, type Machine, machine } from '../machine.ts';

const remote = { KONVERGE_LOGIN_USER: 'root' };
const reboots = sh`cat "$MEMORY/log"`;

async function withStubs(
  shell: Shell = 'dash',
  onReboot = 'echo "new-$$" >/run/boot; rm -f /run/reboot-required',
): Promise<Machine> {
  const host = await machine(shell);
  await host.sh(sh`echo old >/run/boot; mount --bind /run/boot /proc/sys/kernel/random/boot_id; : >"$MEMORY/log"`);
  await host.stub(
    'systemctl',
    `case $1 in reboot) echo reboot >>"$MEMORY/log"; ${onReboot} ;; *) echo running ;; esac`,
  );
  return host;
}

it("reboots once if Debian's packages ask for it, but never the controller", async () => {
  const host = await withStubs('busybox sh');
  expect(await host.ensure(reboot(), remote)).toEqual([]);
  await host.put('/run/reboot-required', '');
  await expectFailure(host, reboot(), 'Refused', reboots);
  expect(await host.ensure(reboot(), remote)).toEqual(['reboot for updated packages']);
  expect(await host.sh(reboots)).toBe('reboot');
});

it('waits while an inhibitor delays the reboot', async () => {
  const host = await withStubs('dash', '[ ! -e /run/delayed ] || exit 1; : >/run/delayed');
  // The host boots after it has reported the delay.
  await host.stub('busctl', '[ -e /run/delayed ] || exec echo b false; echo b true; echo new >/run/boot');
  await host.put('/run/reboot-required', '');
  const request = { boot: (await probeOn('dash', reboot(), host.environment)).boot, limit: 60, beforeReboot: sh`:` };
  await rebootAndWait(localWriter('dash', host.environment), request);
  expect(await host.sh(reboots)).toBe('reboot');
});

it.each([
  ['1000', 0],
  ['$(date +%s)', 1],
  ['$(($(date +%s) + 9999))', 0],
])('on RHEL, a kernel that was installed at %s causes %i reboots', async (time, count) => {
  const host = await withStubs('bash --posix');
  await host.sh(sh`rm -f /etc/debian_version`);
  await host.stub('rpm', `echo package kernel is not installed; echo ${time}`);
  expect(await host.check(reboot())).toHaveLength(count);
});

it('keeps a reboot pending until another boot has begun, and does not repeat it', async () => {
  const conf = file('/etc/boot.conf', { content: '' });
  const resource = reboot({ on: [conf], once: 'ticket 7' });
  const host = await withStubs('dash', 'exit 1');
  await prepareChange(localWriter('dash', host.environment), { resource: conf, stamp: true, backup: false });
  await expect(host.ensure(resource, remote)).rejects.toMatchObject({ code: 'CommandFailed' });
  expect(await host.check(resource)).toEqual(['reboot for ticket 7, /etc/boot.conf']);
  await host.put('/run/boot', 'new\n');
  expect(await host.check(resource)).toEqual([]);
  expect(await host.check(reboot({ once: 'ticket 8', when: sh`true` }))).toEqual([
    'reboot for its condition, ticket 8',
  ]);
  const state = await probeOn('dash', resource, host.environment);
  expect(resource.diff(state, changedOnly(conf))).toEqual([]);
  expect(resource.diff(state, { ...changedOnly(conf), check: true })).toHaveLength(1);
  expect(resource.diff({ ...state, changes: ['unseen'] }, changedOnly(conf))).toHaveLength(1);
  expect(resource.diff({ ...state, changes: ['unseen'] }, changedOnly(conf, resource))).toEqual([]);
});

it.each([
  { answers: [connectionLost('x'), 'booted'], limit: 60, code: undefined },
  { answers: ['stopping'], limit: 0.5, code: 'TimedOut' },
  { answers: [refused('locked by another run')], limit: 60, code: 'Refused' },
])('waits through $answers', async ({ answers, limit, code }) => {
  const writer: Writer = {
    ...localWriter(),
    async run() {
      const answer = answers.shift();
      if (typeof answer !== 'string') throw answer;
      return { code: 0, stdout: Buffer.from(answer), stderr: Buffer.alloc(0), ms: 0 };
    },
  };
  const error = await rebootAndWait(writer, { boot: 'old', limit, beforeReboot: sh`:` }).catch(asKonvergeError);
  expect(error instanceof Error ? error.code : undefined).toBe(code);
  expect(answers).toEqual([]);
});

it.each<RebootOptions>([{ seconds: 0 }, { once: '' }, Object.assign({ when: sh`` }, { when: true })])(
  'refuses %j',
  (options) => {
    expect(() => reboot(options)).toThrow(badInput);
  },
);
