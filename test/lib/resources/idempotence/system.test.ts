import { release } from 'node:os';
import { expect, test } from 'vitest';
import { kernelModule } from '../../../../lib/resources/system/kernel-module.ts';
import { sysctls } from '../../../../lib/resources/system/sysctls.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { settles } from './convergence.ts';

const file = '/etc/sysctl.d/99-x.conf';
test('sysctls, two times', async () => {
  const states: readonly (readonly [
    name: string,
    first: Script,
    values: Readonly<Record<string, string | number>>,
    verdict: string,
  ])[] = [
    ['other spelling', sh`echo '8443,30000-32767' >$key`, { 'net/a/b': '30000-32767,8443' }, 'settled'],
    ['tabs', sh`printf '1\t2\t3\n' >$key`, { 'net.a.b': '1 2 3' }, 'settled'],
    ['hexadecimal', sh`echo 31 >$key`, { 'net.a.b': '0x1f' }, 'settled'],
    ['another value', sh`echo 7 >$key`, { 'net.a.b': 8 }, 'settled'],
    ['read-only', sh`echo 7 >$key; chmod 444 $key`, { 'net.a.b': 8 }, 'settled'],
    [
      'write-only',
      sh`: >$key; chmod 200 $key`,
      { 'net.a.b': 1 },
      'sysctl net.a.b keeps no value: writing to it sets something going, once',
    ],
    ['unknown', sh`:`, { 'net.a.b': 1 }, 'settled'],
    ['empty', sh`: >$key`, { 'net.a.b': 'bbr' }, 'settled'],
    ['the file is a link', sh`ln -s /etc/hosts ${file}`, { 'net.a.b': 1 }, 'settled'],
    ['the file is a folder', sh`mkdir ${file}`, { 'net.a.b': 1 }, `${file} is not a regular file`],
    [
      'odd notes of what was tried',
      sh`mkdir -p /var/lib/konverge; printf '\377\n=\n' >/var/lib/konverge/sysctl-unsettable`,
      { 'net.a.b': 1 },
      'settled',
    ],
  ];
  const said = await settles(states, async ([, first, values]) => {
    const it = await sandbox({ folders: ['/proc/sys'] });
    await runOn('dash', sh`mkdir -p /etc/sysctl.d /proc/sys/net/a; key=/proc/sys/net/a/b; ${first}`, it.environment);
    return [sysctls('99-x.conf', values), it.environment];
  });
  expect(said).toEqual(states.map(([name, , , verdict]) => [name, verdict]));
});

const list = '/etc/modules-load.d/k8s.conf';
test('kernelModule, two times', async () => {
  const loads = 'mkdir -p /sys/module/"$2"';
  const bar = 'install sctp /bin/false';
  const cases: readonly (readonly [string, Script, string, string])[] = [
    ['not loaded', sh`:`, loads, 'settled'],
    ['loaded', sh`mkdir /sys/module/sctp`, 'exit 1', 'settled'],
    ['no such module', sh`:`, 'exit 1', 'the kernel modules sctp cannot all be loaded'],
    [
      'barred',
      sh`echo ${bar} >/etc/modprobe.d/a.conf`,
      loads,
      `/etc/modprobe.d/a.conf keeps a kernel module from being loaded: ${bar}`,
    ],
    ['the list is a link', sh`ln -s /etc/hosts ${list}`, loads, 'settled'],
    ['the list is private', sh`echo sctp >${list}; chmod 600 ${list}`, loads, 'settled'],
    ['the list is a folder', sh`mkdir ${list}`, loads, `${list} is not a regular file`],
    ['the list has CRLF', sh`printf 'sctp\r\n' >${list}`, loads, 'settled'],
    ['the list is of somebody else', sh`echo sctp >${list}; chown 1:2 ${list}`, loads, 'settled'],
    ['barred for nobody', sh`echo ${`#${bar}`} >/etc/modprobe.d/a.conf`, loads, 'settled'],
    ['the list ends without a newline', sh`printf sctp >${list}`, loads, 'settled'],
  ];
  const said = await settles(cases, async ([, first, modprobe]) => {
    const it = await sandbox({ folders: ['/sys/module'], layers: ['/usr/lib'] });
    await it.put(`/usr/lib/modules/${release()}/modules.dep`, '');
    await it.stub('modprobe', modprobe);
    await runOn('dash', sh`mkdir -p /etc/modprobe.d /etc/modules-load.d; ${first}`, it.environment);
    return [kernelModule('sctp', { persist: 'k8s' }), it.environment];
  });
  expect(said).toEqual(cases.map(([name, , , verdict]) => [name, verdict]));
});
