// Host settings. modprobe, ctr, /proc/swaps and /proc/sys/vm are stubs. Mounts and the hostname are real, in namespaces.

import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, type Programs } from '../program.ts';

const fstab = `# static file systems\r
LABEL=root\t/  ext4 defaults 0 1
  /swapfile none swap sw 0 0
#/old none swap sw 0 0
tmpfs /srv/old\\040data tmpfs size=1m
tmpfs   /srv/cache/   tmpfs   size=1m   0 0
UUID=1234\tnone\tswap\tdefaults`;
const inspect = 'findmnt -rn -t tmpfs -o TARGET,OPTIONS | grep ^/srv/ || true';

export const system: Programs = {
  'mount: in an untidy fstab': {
    files: { '/etc/fstab': fstab },
    role: ensures(() => [
      k.mount('/srv/cache', { source: 'tmpfs', type: 'tmpfs', options: ['size=2m', 'noexec'] }),
      k.mount('/srv/new data', { source: 'LABEL=data', type: 'xfs', pass: 2, mounted: false }),
    ]),
    inspect,
  },
  'mount: a new size': {
    files: { '/etc/fstab': fstab, '/srv/cache/hidden': '' },
    async role({ ensure }) {
      await ensure(k.command('mount', { unless: sh`mountpoint -q /srv/cache`, run: sh`mount /srv/cache` }));
      await ensure(k.mount('/srv/cache', { source: 'tmpfs', type: 'tmpfs', options: ['size=2m'] }));
    },
    inspect,
  },
  'mount: an option that a remount ignores': {
    files: { '/etc/fstab': fstab, '/srv/cache/hidden': '' },
    async role({ ensure }) {
      await ensure(k.command('mount', { unless: sh`mountpoint -q /srv/cache`, run: sh`mount /srv/cache` }));
      await ensure(k.mount('/srv/cache', { source: 'tmpfs', type: 'tmpfs', options: ['size=1m', 'mode=700'] }));
    },
    inspect,
  },
  'mountAbsent: in an untidy fstab': {
    files: { '/etc/fstab': fstab },
    role: ensures(() => k.mountAbsent('/srv/old data')),
  },
  'swapOff: in an untidy fstab': { files: { '/etc/fstab': fstab }, role: ensures(() => k.swapOff()) },
  'sysctls: over a handwritten file, with an unknown key': {
    files: { '/etc/sysctl.d/90-app.conf': '; mine\r\nvm.swappiness=1', '/proc/sys/vm/swappiness': '60\n' },
    role: ensures(() => k.sysctls('90-app.conf', { 'vm.swappiness': 10, 'vm.unknown': '1  2' })),
  },
  'kernelModule: persists a loaded module': {
    files: { '/etc/modules-load.d/app.conf': '# mine\nloop' },
    role: ensures(() => k.kernelModule('overlay', { persist: 'app' })),
  },
  'kernelModule: a module that cannot be loaded': {
    role: ensures(() => k.kernelModule(['overlay', 'no_such_module'], { persist: 'app' })),
    failsWith: 'cannot load',
  },
  'hostname and timezone: over untidy files': {
    files: { '/etc/hostname': '# comment\n\nOld.example.org', '/etc/timezone': 'Etc/UTC' },
    setup: 'rm -f /etc/localtime; cp /usr/share/zoneinfo/UTC /etc/localtime',
    role: ensures(() => [k.hostname('web1'), k.timezone('Europe/Berlin')]),
    inspect: 'uname -n',
  },
  'reboot: is not needed': { role: ensures(() => k.reboot()), changesNothing: true },
  'reboot: is refused on the controller': {
    files: { '/run/reboot-required': '' },
    role: ensures(() => k.reboot()),
    failsWith: 'is the controller',
  },
  'image: pulls what is missing': {
    setup: `mkdir /run/containerd; echo docker.io/library/present:1 >"$MEMORY/images"
python3 -c 'import socket; socket.socket(socket.AF_UNIX).bind("/run/containerd/containerd.sock")'`,
    role: ensures(() => [
      k.image('present:1'),
      k.image('team/app'),
      k.image('localhost:5000/app:2', { namespace: 'other' }),
    ]),
  },
};
