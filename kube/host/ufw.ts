import { type AnyResource, command, type Diagnostic, precondition, refused, sh } from '../../lib/index.ts';
import { ufwIsActive } from '../../lib/resources/firewall/programs.ts';

export { ufwIsActive };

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
