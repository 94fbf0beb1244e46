import { checkScript, keepalivedConfig } from '../../kube/endpoint/haproxy.ts';
import { findVipInterface } from '../../kube/endpoint/vip-interface.ts';
import { defineRole, file, pkg, refused, service, sh, takeover, withRollback } from '../../lib/index.ts';
import { withEarlierSchema } from './compat.ts';
import { checkVars, defaultMembers, keepalivedInput } from './vars.ts';
import { trackingVip } from './vip-change.ts';

const role = defineRole({
  name: 'keepalived',
  dir: import.meta.dirname,
  vars: keepalivedInput,
  refuse: checkVars,
  async run(context, vars) {
    const { ensure, facts, host, template, secretTemplate } = context;
    const members = vars.members ?? defaultMembers(context.inventory);
    const vipInterface = findVipInterface(facts, { ...vars, address: host.address });
    if ('message' in vipInterface) throw refused(vipInterface.message, { fix: vipInterface.fix });

    const check = checkScript[facts.os.family];
    const script = file(check, { content: template('check-haproxy.sh.ejs', vars), mode: 0o755 });

    const content = secretTemplate('keepalived.conf.ejs', {
      ...vars,
      ...host,
      check,
      vrrpDevice: vipInterface.device,
      ...vipInterface,
      priority: members.find(({ name }) => name === host.name)?.priority,
      peers: members.filter(({ name }) => name !== host.name).map(({ address }) => address),
      authPass: vars.authPass,
    });
    const config = trackingVip(
      vars.vip,
      vipInterface.device,
      file(keepalivedConfig, {
        content,
        mode: 0o600,
        backup: true,
        // Exit codes 5 and 6 mean settings that keepalived would accept but ignore: see --config-test in keepalived(8).
        validate: (candidate) => sh`keepalived --config-test --use-file ${candidate}`,
      }),
    );

    await ensure(
      takeover('keepalived', { of: [script, config], allow: vars.takeOver }),
      pkg(['keepalived', 'curl']),
      withRollback(script, config, service('keepalived.service', { enabled: true, running: true, reloadOn: [config] })),
    );
  },
});

/** Runs keepalived, so that exactly one member holds the VIP and another takes over if its haproxy fails. */
export const keepalived = withEarlierSchema(role);

export { keepalivedPriority, keepalivedVars, placeOf } from './compat.ts';
export { keepalivedSettings } from './vars.ts';
