import { withPreflightPorts } from '../../lib/compat/ports.ts';
import { defineRole } from '../../lib/index.ts';
import { refuse } from './complaint.ts';
import { identityComplaints, namesakes, type Other } from './identity.ts';
import { machineComplaints } from './machine.ts';
import { networkComplaints } from './network.ts';
import { nodeComplaints, versionComplaints } from './node.ts';
import { portComplaints } from './ports.ts';
import { preflightProbe } from './probe.ts';
import { proxyComplaints } from './proxy.ts';
import { preflightVars } from './vars.ts';
import { vipComplaints } from './virtual-address.ts';

/** Changes nothing. Refuses a host that would harm a cluster or fail in it, with everything that is wrong at once. */
export const preflight = defineRole({
  name: 'preflight',
  vars: preflightVars.overwrite(withPreflightPorts),
  async run(context, vars) {
    const { host, facts, note } = context;
    const asked = vars.controlPlane ? vars.vip : undefined;
    const seen = await context.read(preflightProbe(asked, vars.node ? 'node' : 'etcd'));
    const all = (await context.factsOfAll()).filter(({ name }) => name !== host.name);
    const others = all.filter((each): each is Other => each.facts !== undefined);
    const unasked = all.filter((each) => each.facts === undefined).map(({ name }) => name);
    const everybody = unasked.length === 0;
    const hosts = [facts, ...others.map((each) => each.facts)];

    if (seen.swaps.length > 0) note(`swap is active (${seen.swaps.join(', ')}); the role swap turns it off`);
    const alike = namesakes(facts, others);
    if (alike.length > 0) note(`is called ${facts.hostname}, as is ${alike.join(', ')}; the role hostname renames it`);
    if (!everybody) note(`not compared with ${unasked.join(', ')}: not reachable`);

    refuse([
      ...machineComplaints(facts, seen, vars),
      ...nodeComplaints(host, seen),
      ...versionComplaints(seen, vars.version),
      ...networkComplaints(host, facts, seen, vars),
      ...proxyComplaints(context.inventory, seen, vars),
      ...portComplaints(seen.listeners, vars),
      ...identityComplaints(host, facts, others),
      // One that could not be asked may be the one that has it.
      ...(everybody ? await vipComplaints(context, asked, { answers: seen.vipAnswers, hosts }) : []),
    ]);
  },
});

// Exported by earlier releases.
export {
  /** @deprecated Internal. */
  type Complaint,
  /** @deprecated Internal. */
  refuse,
} from './complaint.ts';
export { preflightSettings, preflightVars } from './vars.ts';
