import { release } from 'node:os';
import { expect, test } from 'vitest';
import { kernelModule } from '../../../../lib/resources/system/kernel-module.ts';
import { sysctls } from '../../../../lib/resources/system/sysctls.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { settles } from './convergence.ts';

const file = '/etc/sysctl.d/99-x.conf';
test('sysctls is idempotent in every host state', async () => {
  const states: readonly (readonly [
    name: string,
    setUp: Script,
    values: Readonly<Record<string, string | number>>,
    expected: string,
  ])[] = [
    ['equivalent notation', sh`echo '8443,30000-32767' >$key`, { 'net/a/b': '30000-32767,8443' }, 'settled'],
    ['tabs', sh`printf '1\t2\t3\n' >$key`, { 'net.a.b': '1 2 3' }, 'settled'],
    ['hexadecimal', sh`echo 31 >$key`, { 'net.a.b': '0x1f' }, 'settled'],
    ['another value', sh`echo 7 >$key`, { 'net.a.b': 8 }, 'settled'],
    ['read-only', sh`echo 7 >$key; chmod 444 $key`, { 'net.a.b': 8 }, 'settled'],
    [
      'write-only',
      sh`: >$key; chmod 200 $key`,
      { 'net.a.b': 1 },
      'sysctl net.a.b is write-only: it triggers an action instead of storing a value',
    ],
    ['unknown', sh`:`, { 'net.a.b': 1 }, 'settled'],
    ['empty', sh`: >$key`, { 'net.a.b': 'bbr' }, 'settled'],
    ['the file is a link', sh`ln -s /etc/hosts ${file}`, { 'net.a.b': 1 }, 'settled'],
    ['the file is a directory', sh`mkdir ${file}`, { 'net.a.b': 1 }, `${file} is not a regular file`],
    [
      'a corrupt record of failed attempts',
      sh`mkdir -p /var/lib/konverge; printf '\377\n=\n' >/var/lib/konverge/sysctl-unsettable`,
      { 'net.a.b': 1 },
      'settled',
    ],
  ];
  const outcomes = await settles(states, async ([, setUp, values]) => {
    const box = await sandbox({ folders: ['/proc/sys'] });
    await runOn('dash', sh`mkdir -p /etc/sysctl.d /proc/sys/net/a; key=/proc/sys/net/a/b; ${setUp}`, box.environment);
    return [sysctls('99-x.conf', values), box.environment];
  });
  expect(outcomes).toEqual(states.map(([name, , , expected]) => [name, expected]));
});

const list = '/etc/modules-load.d/k8s.conf';
test('kernelModule is idempotent in every host state', async () => {
  const loads = 'mkdir -p /sys/module/"$2"';
  const blockingRule = 'install sctp /bin/false';
  const cases: readonly (readonly [string, Script, string, string])[] = [
    ['not loaded', sh`:`, loads, 'settled'],
    ['loaded', sh`mkdir /sys/module/sctp`, 'exit 1', 'settled'],
    ['no such module', sh`:`, 'exit 1', 'cannot load all of the kernel modules sctp'],
    [
      'blocked by modprobe.d',
      sh`echo ${blockingRule} >/etc/modprobe.d/a.conf`,
      loads,
      `/etc/modprobe.d/a.conf blocks a required kernel module: ${blockingRule}`,
    ],
    ['the list is a link', sh`ln -s /etc/hosts ${list}`, loads, 'settled'],
    ['the list is private', sh`echo sctp >${list}; chmod 600 ${list}`, loads, 'settled'],
    ['the list is a directory', sh`mkdir ${list}`, loads, `${list} is not a regular file`],
    ['the list has CRLF', sh`printf 'sctp\r\n' >${list}`, loads, 'settled'],
    ['the list has another owner', sh`echo sctp >${list}; chown 1:2 ${list}`, loads, 'settled'],
    ['the blocking rule is commented out', sh`echo ${`#${blockingRule}`} >/etc/modprobe.d/a.conf`, loads, 'settled'],
    ['the list ends without a newline', sh`printf sctp >${list}`, loads, 'settled'],
  ];
  const outcomes = await settles(cases, async ([, setUp, modprobe]) => {
    const box = await sandbox({ folders: ['/sys/module'], layers: ['/usr/lib'] });
    await box.put(`/usr/lib/modules/${release()}/modules.dep`, '');
    await box.stub('modprobe', modprobe);
    await runOn('dash', sh`mkdir -p /etc/modprobe.d /etc/modules-load.d; ${setUp}`, box.environment);
    return [kernelModule('sctp', { persist: 'k8s' }), box.environment];
  });
  expect(outcomes).toEqual(cases.map(([name, , , expected]) => [name, expected]));
});
