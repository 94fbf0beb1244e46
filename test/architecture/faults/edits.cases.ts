import { type AnyResource, ini, kernelModule, line, mount, sh, sysctls, timezone } from '../../../lib/index.ts';
import type { Script } from '../../../lib/script/sh.ts';
import { prepareSshfs, sshfs } from '../../lib/resources/system/sshfs.ts';
import type { SandboxOptions } from '../../support/sandbox.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { ensuring, type FaultCase, type FaultCases } from './case.ts';

const onHost =
  (options: SandboxOptions, prepare: Script, build: () => AnyResource, finish = sh`:`): FaultCase =>
  async () => {
    const { run, shell } = await sandboxHost(options);
    await shell(prepare);
    await run(ensuring(() => [build()])).finally(() => shell(finish));
  };

const editing = (path: string, text: string, build: (path: string) => AnyResource) =>
  onHost({}, sh`printf %s ${text} >${path}`, () => build(path));

const withSshd = (text: string, desired: string) =>
  onHost(
    { folders: ['/run', '/etc/ssh'] },
    sh`mkdir /run/sshd; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key; echo ${text} >/etc/ssh/sshd_config`,
    () => line('/etc/ssh/sshd_config', { line: desired }),
  );

const srv = { folders: ['/srv', '/run'] };
const mounted = (then: Script) =>
  onHost(srv, sh`mkdir -p /srv/a/b; echo 'tmpfs /srv/a/b tmpfs mode=700 0 0' >/etc/fstab; ${then}`, () =>
    mount('/srv/a/b', { source: 'tmpfs', type: 'tmpfs', options: ['mode=700'] }),
  );

const withSysctl = (then: Script, key: string) =>
  onHost(
    { folders: ['/proc/sys', '/etc/sysctl.d'] },
    sh`mkdir /proc/sys/vm; echo 1 >/proc/sys/vm/swappiness; ${then}`,
    () => sysctls('90-a.conf', { [key]: 10 }),
  );

const { source, type, options } = sshfs('/srv/b');

export const cases: FaultCases = {
  'line-joined': editing('/etc/a', 'A=1 \\\n', (path) => line(path, { line: 'B=1' })),
  'ini-repeated-key': editing('/etc/a', 'k = 1\nk = 2\n', (path) => ini(path, { values: { k: 3 } })),
  'ini-unquoted-value': editing('/etc/a.env', '', (path) => ini(path, { values: { A: '$HOME' } })),
  'ini-other-lines': editing('/etc/php.ini', '[PHP]\nk = 1\n', (path) => ini(path, { values: { k: 2 } })),
  'sshd-setting-ignored': withSshd('MaxAuthTries 9', 'MaxAuthTries 3'),
  'sshd-config-invalid': withSshd('', 'MaxAuthTrys 3'),
  'mount-hides-files': onHost(srv, sh`mkdir /srv/a /srv/b; touch /srv/a/data`, () =>
    mount('/srv/a', { source: '/srv/b', type: 'none', options: ['bind'] }),
  ),
  'mount-hidden': mounted(sh`mount /srv/a/b; mount -t tmpfs tmpfs /srv/a`),
  'mount-read-only': mounted(sh`mount -o ro /srv/a/b`),
  'mount-options-differ': mounted(sh`mount -t tmpfs tmpfs /srv/a/b`),
  'mount-source-differs': onHost(
    srv,
    sh`mkdir /srv/a /srv/b /srv/m; ${prepareSshfs}
mount -t ${type} -o ${options.join(',')} ${sshfs('/srv/a').source} /srv/m
echo ${source} /srv/m ${type} ${options.join(',')} >/etc/fstab`,
    () => mount('/srv/m', sshfs('/srv/b')),
    sh`umount /srv/m`,
  ),
  'sysctl-not-set': withSysctl(sh`:`, 'vm.swapiness'),
  'sysctl-overridden': withSysctl(sh`echo vm.swappiness=1 >/etc/sysctl.d/99-b.conf`, 'vm.swappiness'),
  async 'module-not-loaded-at-boot'() {
    const { box, run, shell } = await sandboxHost({ layers: ['/usr/lib'], folders: ['/sys/module'] });
    await shell(sh`mkdir -p /lib/modules/$(uname -r) /sys/module/a`);
    // A stub for `modprobe -c` with a rule from the kernel's command line.
    await box.stub('modprobe', 'echo blacklist a');
    await run(ensuring(() => [kernelModule('a', { persist: 'a' })]));
  },
  'timezone-missing': onHost(
    {},
    sh`ln -sfn /usr/share/none/zoneinfo/Europe/Oslo /etc/localtime; echo Europe/Oslo >/etc/timezone`,
    () => timezone('Europe/Oslo'),
  ),
};
