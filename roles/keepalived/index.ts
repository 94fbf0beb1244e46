import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { checkScript, keepalivedConfig } from '../../kube/endpoint/haproxy.ts';
import { findVipInterface } from '../../kube/endpoint/vip-interface.ts';
import { showingSetting } from '../../kube/host/replacement.ts';
import { defaultControlPlaneGroup } from '../../kube/kubeadm/settings.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import {
  type Diagnostic,
  defineRole,
  file,
  type HostView,
  pkg,
  refused,
  reveal,
  service,
  sh,
  takeover,
  withRollback,
} from '../../lib/index.ts';
import { changesSettings, problemIf } from '../../lib/internal.ts';
import { defaultPriority, input, type KeepalivedVars, keepalivedVars } from './vars.ts';

const defaultMembers = (inventory: readonly HostView[]): KeepalivedVars['members'] =>
  listControlPlanes(inventory, defaultControlPlaneGroup).map(({ name, address }, index) => ({
    name,
    address,
    priority: defaultPriority(index),
  }));

/** `--diff` never shows the file, because its previous content may have a password too. */
const printVips = sh`sed -n '/virtual_ipaddress/{ :more; /}/!{ N; b more; }; s/.*virtual_ipaddress//; s/}.*//; p; }' ${keepalivedConfig} | grep -Eo '([0-9]+\.){3}[0-9]+'`;

const role = defineRole({
  name: 'keepalived',
  dir: import.meta.dirname,
  vars: input,
  refuse: (vars, host, inventory) =>
    validateVars({ ...vars, members: vars.members ?? defaultMembers(inventory) }, host),
  async run(context, given) {
    const { ensure, facts, host, template, secretTemplate } = context;
    const vars = { ...given, members: given.members ?? defaultMembers(context.inventory) };
    const vipInterface = findVipInterface(facts, { ...vars, address: host.address });
    if ('message' in vipInterface) throw refused(vipInterface.message, { fix: vipInterface.fix });

    const check = checkScript[facts.os.family];
    const script = file(check, { content: template('check-haproxy.sh.ejs', vars), mode: 0o755 });
    const written = file(keepalivedConfig, {
      content: secretTemplate('keepalived.conf.ejs', {
        ...vars,
        ...host,
        check,
        vrrpDevice: vipInterface.device,
        ...vipInterface,
        priority: vars.members.find(({ name }) => name === host.name)?.priority,
        peers: vars.members.filter(({ name }) => name !== host.name).map(({ address }) => address),
        authPass: vars.authPass,
      }),
      mode: 0o600,
      backup: true,
      // Exit codes 5 and 6 mean settings that keepalived would accept but ignore: see --config-test in keepalived(8).
      validate: (candidate) => sh`keepalived --config-test --use-file ${candidate}`,
    });
    const configFile = {
      ...showingSetting({ name: 'virtual IP', current: printVips, desired: [vars.vip] }, written),
      // Members that disagree for three seconds both take the VIP, so all with the same interface share one trial.
      ...changesSettings([{ name: keepalivedConfig, desired: vipInterface.device }]),
    };

    await ensure(
      takeover('keepalived', { of: [script, configFile], allow: vars.takeOver }),
      pkg(['keepalived', 'curl']),
      withRollback(
        script,
        configFile,
        service('keepalived.service', { enabled: true, running: true, reloadOn: [configFile] }),
      ),
    );
  },
});

/** Runs keepalived, so that exactly one member holds the VIP and another takes over if its haproxy fails. */
export const keepalived = withDefaults(keepalivedVars, role);

/** Rejects settings that would prevent a failover, or that keepalived would silently misread. */
function validateVars({ members, vip, weight, authPass }: KeepalivedVars, host: HostView): readonly Diagnostic[] {
  const priorities = members.map((member) => member.priority);
  const spread = Math.max(...priorities) - Math.min(...priorities);
  return [
    ...problemIf(!members.some(({ name }) => name === host.name), {
      message: `${host.name} is not among the members`,
      fix: 'list every host that runs this role in members, which defaults to the group controlPlane',
    }),
    ...problemIf(new Set(priorities).size < priorities.length, {
      message: `priorities are not unique: ${priorities.join(', ')}`,
      fix: 'give each member a different priority',
    }),
    ...members.flatMap(({ name, address }) =>
      problemIf(address === vip, { message: `the VIP ${vip} is the address of ${name}`, fix: 'use an unused address' }),
    ),
    // In keepalived.conf, `!` and `#` start a comment and a space ends the value, which would truncate the password.
    ...problemIf(authPass !== undefined && !/^[\w.+=@%/-]+$/.test(reveal(authPass)), {
      message: 'authPass contains a character at which keepalived truncates it',
      fix: 'use letters, digits and . + = @ % / _ -',
    }),
    ...problemIf(members.length > 1 && -weight <= spread, {
      message: `weight ${weight} cannot cause a failover: priorities differ by ${spread}`,
      fix: `set weight to ${-spread - 1} or less`,
    }),
  ];
}

export { placeOf } from './deprecated.ts';
export {
  /** @deprecated Internal. */ keepalivedPriority,
  keepalivedSettings,
  keepalivedVars,
} from './vars.ts';
