import { command, defineRole, line, sh } from '../../lib/index.ts';
import { selinuxVars } from './vars.ts';

/** Sets SELinux to permissive, now and at boot. Leaves it unchanged with any other `mode`. */
export const selinux = defineRole({
  name: 'selinux',
  vars: selinuxVars,
  async run({ facts, ensure, note }, { mode }) {
    if (facts.selinux === 'absent' || mode === 'unmanaged') return;
    if (mode === 'enforcing') {
      if (facts.selinux !== 'enforcing') note(`SELinux is ${facts.selinux} on this host, but mode is enforcing`);
      return;
    }
    // Disabled SELinux blocks nothing either, and switching to permissive would require relabeling the file system.
    if (facts.selinux === 'disabled') return;
    await ensure(
      line('/etc/selinux/config', { line: 'SELINUX=permissive', match: /^SELINUX=/ }),
      command('setenforce 0', {
        run: sh`setenforce 0`,
        unless: sh`[ "$(getenforce)" != Enforcing ]`,
        changes: [{ path: 'mode', from: 'enforcing', to: 'permissive' }],
      }),
    );
  },
});
