import { defineRole, file, pkg, refused, service, sh } from '../../lib/index.ts';
import { refuse } from './refuse.ts';
import { keepalivedVars } from './vars.ts';
import { findVipInterface } from './vip-interface.ts';

/** Afterwards exactly one of the members holds the virtual address, and another takes it when its haproxy dies. */
export const keepalived = defineRole({
  name: 'keepalived',
  dir: import.meta.dirname,
  vars: keepalivedVars,
  refuse,
  async run({ ensure, facts, host, template, secretTemplate }, vars) {
    const place = findVipInterface(facts, { ...vars, address: host.address });
    if ('wrong' in place) throw refused(place.wrong, { fix: place.fix });
    const check = checkScript[facts.os.family];
    const script = file(check, { content: template('check-haproxy.sh.ejs', vars), mode: 0o755 });
    const settings = file('/etc/keepalived/keepalived.conf', {
      content: secretTemplate('keepalived.conf.ejs', {
        ...vars,
        ...host,
        check,
        ...place,
        priority: vars.members.find(({ name }) => name === host.name)?.priority,
        peers: vars.members.filter(({ name }) => name !== host.name).map(({ address }) => address),
        authPass: vars.authPass,
      }),
      mode: 0o600,
      backup: true,
      // Only 0 is well; 5 and 6 are settings that it would take and then not do (keepalived(8), --config-test).
      validate: (candidate) => sh`keepalived --config-test --use-file ${candidate}`,
    });
    await ensure(
      pkg(['keepalived', 'curl']),
      script,
      settings,
      service('keepalived.service', { enabled: true, running: true, reloadOn: [settings] }),
    );
  },
});

/**
 * keepalived runs no script that anyone but root could write to. On RHEL the folder decides the SELinux label of what is
 * made in it, and only the scripts of this one may do what a check does (keepalived.fc of selinux-policy).
 */
const checkScript = {
  debian: '/etc/keepalived/check-haproxy.sh',
  rhel: '/usr/libexec/keepalived/check-haproxy.sh',
} as const;

export {
  /** @deprecated Internal. */
  keepalivedPriority,
  keepalivedSettings,
  keepalivedVars,
} from './vars.ts';
// Exported by earlier releases.
export {
  /** @deprecated Internal. */
  findVipInterface as placeOf,
} from './vip-interface.ts';
