// One case for each type of subject that a playbook's record can hold. undeclared-origin.lab.test.ts runs them.

import { network } from '../lab/layout.ts';
import { composeFile, service } from '../lib/resources/compose/project.ts';

interface RecordedKind {
  /** A script that creates the item `old` by hand. */
  readonly create: string;
  /** The code that declares the item `old` or `new`. `labKey` is the key of the lab's mirror. */
  readonly declare: (name: string) => string;
  /** A script that succeeds while that item exists. */
  readonly exists: (name: string) => string;
  /** The lab's mirror has no container engine, so the case runs in a sandbox. */
  readonly needsPodman?: true;
}

const keyOf = (name: string): string => `AAAAC3NzaC1lZDI1NTE5AAAAI${name.charAt(0).toUpperCase().repeat(43)}`;
const portOf = (name: string): string => (name === 'old' ? '8081/tcp' : '8082/tcp');
const units = '/etc/systemd/system';
const daemon = '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n';

export const recordedKinds: Readonly<Record<string, RecordedKind>> = {
  user: {
    create: 'useradd -m user-old',
    declare: (name) => `user('user-${name}', { shell: '/bin/bash' })`,
    exists: (name) => `id user-${name}`,
  },
  membership: {
    create: 'groupadd team-old; groupadd team-new; useradd -m -G team-old carol',
    declare: (name) => (name === 'old' ? `user('carol', { groups: ['team-old', 'team-new'] })` : '[]'),
    exists: (name) => `id -nG carol | grep -w team-${name}`,
  },
  key: {
    create: `echo ssh-ed25519 ${keyOf('old')} >>/home/ops/.ssh/authorized_keys`,
    declare: (name) =>
      name === 'old'
        ? `authorizedKeys('ops', ['ssh-ed25519 ${keyOf('old')}', 'ssh-ed25519 ${keyOf('new')} new'])`
        : '[]',
    exists: (name) => `grep ${keyOf(name)} /home/ops/.ssh/authorized_keys`,
  },
  file: {
    create: 'echo by hand >/etc/file-old',
    declare: (name) => `file('/etc/file-${name}', { content: 'a' })`,
    exists: (name) => `test -s /etc/file-${name}`,
  },
  block: {
    create: `printf '# BEGIN old (konverge)\\nb\\n# END old (konverge)\\n' >/etc/shared`,
    declare: (name) => `block('/etc/shared', { name: '${name}', content: '${name} text' })`,
    exists: (name) => `grep -x '${name} text' /etc/shared`,
  },
  unit: {
    create: `printf '${daemon}' >${units}/unit-old.service`,
    declare: (name) => `unit('unit-${name}.service', { content: '${daemon}' })`,
    exists: (name) => `systemctl cat unit-${name}`,
  },
  service: {
    create: `for name in old new; do printf '${daemon}' >${units}/daemon-$name.service; done; systemctl start daemon-old`,
    declare: (name) => `service('daemon-${name}', { enabled: true, running: true })`,
    exists: (name) => `systemctl is-active daemon-${name}`,
  },
  timer: {
    create: `printf '[Service]\\nType=oneshot\\nExecStart=/bin/true\\n' >${units}/timer-old.service
printf '[Timer]\\nOnCalendar=yearly\\n[Install]\\nWantedBy=timers.target\\n' >${units}/timer-old.timer`,
    declare: (name) => `timer('timer-${name}', { onCalendar: 'daily', run: sh\`true\` })`,
    exists: (name) => `systemctl is-active timer-${name}.timer`,
  },
  cronJob: {
    create: `printf '#Ansible: job-old\\n@daily root true\\n' >/etc/cron.d/job-old`,
    declare: (name) => `cronJob('job-${name}', { schedule: '@daily', run: sh\`true\` })`,
    exists: (name) => `test -s /etc/cron.d/job-${name}`,
  },
  firewallRule: {
    create: `ufw allow ${portOf('old')}`,
    declare: (name) => `firewallRule('${portOf(name)}')`,
    exists: (name) => `ufw show added | grep ${portOf(name)}`,
  },
  mount: {
    create: `mkdir /srv/mount-old; echo 'tmpfs /srv/mount-old tmpfs defaults 0 0' >>/etc/fstab; mount /srv/mount-old`,
    declare: (name) => `mount('/srv/mount-${name}', { source: 'tmpfs', type: 'tmpfs' })`,
    exists: (name) => `findmnt /srv/mount-${name}`,
  },
  packageRepo: {
    // apt rejects a second definition of one URI with another key.
    create: `echo '${network.mirror} repo-old repo-new' >>/etc/hosts; echo '# by hand' >/etc/apt/sources.list.d/repo-old.sources`,
    declare: (name) =>
      `packageRepo('repo-${name}', { deb: { uri: 'http://repo-${name}/apt/debian', suite: 'bookworm', components: ['main'], key: { text: labKey } } })`,
    exists: (name) => `ls /etc/apt/sources.list.d/repo-${name}.*`,
  },
  compose: {
    needsPodman: true,
    create: `for name in old new; do mkdir /srv/stack-$name; cat >/srv/stack-$name/compose.yaml <<'END'
${composeFile(service('app'))}
END
done
(cd /srv/stack-old && podman-compose up -d)`,
    declare: (name) => `compose('stack-${name}', { dir: '/srv/stack-${name}', engine: 'podman' })`,
    exists: (name) => `podman ps | grep stack-${name}`,
  },
};
