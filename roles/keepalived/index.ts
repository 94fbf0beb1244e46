import { checkScript, keepalivedConfig } from '../../kube/endpoint/haproxy.ts';
import { findVipInterface } from '../../kube/endpoint/vip-interface.ts';
import { keepingEarlier } from '../../kube/host/replacement.ts';
import { defineRole, file, pkg, refused, service, sh, takeover, withRollback } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { checkVars, defaultMembers, keepalivedVars } from './vars.ts';
import { reportingVipChange } from './vip-change.ts';

/** Runs keepalived, so that exactly one member holds the VIP and another takes over if its haproxy fails. */
export const keepalived = defineRole({
  name: 'keepalived',
  dir: import.meta.dirname,
  vars: keepalivedVars,
  refuse: checkVars,
  async run(context, vars) {
    const { ensure, facts, host, template, secretTemplate } = context;
    const members = vars.members ?? defaultMembers(context.inventory);
    const vipInterface = findVipInterface(facts, { ...vars, address: host.address });
    if ('message' in vipInterface) throw refused(vipInterface.message, { fix: vipInterface.fix });

    const scriptPath = checkScript[facts.os.family];
    const script = file(scriptPath, { ...rootFile, content: template('check-haproxy.sh.ejs', vars), mode: 0o755 });

    const self = members.find(({ name }) => name === host.name);
    const values = {
      ...vars,
      ...host,
      ...vipInterface,
      vrrpDevice: vipInterface.vrrpDevice ?? vipInterface.device,
      check: scriptPath,
      priority: self?.priority,
      peers: members.filter((member) => member !== self).map(({ address }) => address),
      // An optional var that is not set has no key, and a template throws on an unknown name.
      authPass: vars.authPass,
    };
    const configFile = (checksSources: boolean): ReturnType<typeof file> =>
      file(keepalivedConfig, {
        ...rootFile,
        content: secretTemplate('keepalived.conf.ejs', { ...values, checksSources }),
        mode: 0o600,
        backup: true,
        // It also fails on settings that keepalived would ignore: see --config-test in keepalived(8).
        validate: (candidate) => sh`keepalived --config-test --use-file ${candidate}`,
      });
    // A host sends from its inventory address. If `members` lists others, the check would reject every peer.
    const checked = keepingEarlier(configFile(false), configFile(self?.address === host.address));
    const config = reportingVipChange(vars.vip, vipInterface.device, checked);

    await ensure(
      // Protects files that konverge did not write. It has nothing to do with a failover.
      takeover('keepalived', { of: [script, config], allow: vars.takeOver }),
      pkg(['keepalived', 'curl']),
      withRollback(script, config, service('keepalived.service', { enabled: true, running: true, reloadOn: [config] })),
    );
  },
});
