import { type AnyResource, command, type Diagnostic, precondition, refused, type Script, sh } from '../../lib/index.ts';

/** Succeeds if ufw's rules are loaded, which is what `ufw status` tests. It starts no process on a host without ufw. */
export const ufwIsActive: Script = sh`{ [ -e /etc/ufw/ufw.conf ] && iptables -w -S ufw-user-input >/dev/null 2>&1; }`;

export const ufwConflict: Diagnostic = {
  message: 'ufw is active, and would drop the traffic that firewalld allows',
  fix: 'add the ports that you opened in ufw to firewalld.extra, then run `ufw disable` on the host',
};

/** Refuses to set up firewalld next to ufw. A host that has `configFile` already may have ufw rules for the cluster. */
export const noActiveUfw = (configFile: string): AnyResource =>
  precondition('conflicts', 'ufw', {
    probe: {
      script: sh`if [ ! -e ${configFile} ] && ${ufwIsActive}; then echo active; fi`,
      parse: (out) => out.toString().trim() === 'active',
    },
    refuse: (isActive) => (isActive ? refused(ufwConflict.message, { fix: ufwConflict.fix }) : undefined),
  });

/** `ufw enable` loads the rules without starting ufw.service, in which case stopping the unit leaves them in place. */
export const ufwRulesUnloaded: AnyResource = command('ufw has no rules loaded', {
  unless: sh`! ${ufwIsActive}`,
  run: sh`ufw --force disable && { ! ${ufwIsActive} || /lib/ufw/ufw-init force-stop; }`,
  changes: [{ path: 'disable ufw' }],
});
