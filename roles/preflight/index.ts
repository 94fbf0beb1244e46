import { withPreflightPorts } from '../../lib/compat/ports.ts';
import { defineRole } from '../../lib/index.ts';
import { assertNoProblems } from './diagnostics.ts';
import { checkIdentity, checkNodeName, checkNodeVersion, findDuplicateHostnames, type OtherHost } from './identity.ts';
import { checkMachine } from './machine.ts';
import { checkAddress, checkOverlap, checkPorts, checkProxy, checkVip } from './network.ts';
import { preflightProbe } from './probe.ts';
import { preflightVars } from './vars.ts';

/** Checks that a host can safely join the cluster, and reports all problems at once. It changes nothing. */
export const preflight = defineRole({
  name: 'preflight',
  vars: preflightVars.overwrite(withPreflightPorts),
  async run(context, vars) {
    const { host, facts, note } = context;
    const vip = vars.controlPlane ? vars.vip : undefined;
    const state = await context.read(preflightProbe(vip, vars.node ? 'node' : 'etcd'));
    const all = (await context.factsOfAll()).filter(({ name }) => name !== host.name);
    const others = all.filter((other): other is OtherHost => other.facts !== undefined);
    const unreachable = all.filter((other) => other.facts === undefined).map(({ name }) => name);
    const allReachable = unreachable.length === 0;
    const hosts = [facts, ...others.map((other) => other.facts)];

    if (state.swaps.length > 0) note(`swap is active (${state.swaps.join(', ')}); role swap will disable it`);
    const duplicates = findDuplicateHostnames(facts, others);
    if (duplicates.length > 0)
      note(`the hostname ${facts.hostname} is also used by ${duplicates.join(', ')}; role hostname will change it`);
    if (!allReachable) note(`not compared with unreachable hosts: ${unreachable.join(', ')}`);

    assertNoProblems([
      ...checkMachine(facts, state, vars),
      ...checkNodeName(host, state),
      ...checkNodeVersion(state, vars.version),
      ...checkAddress(host, facts, vars),
      ...checkOverlap('podSubnet', vars.podSubnet, state),
      ...checkOverlap('serviceSubnet', vars.serviceSubnet, state),
      ...checkProxy(context.inventory, state, vars),
      ...checkPorts(state.listeners, vars),
      ...checkIdentity(host, facts, others),
      // An unreachable host may be the one that holds the VIP.
      ...(allReachable ? await checkVip(context, vip, { answers: state.vipAnswers, hosts }) : []),
    ]);
  },
});

export {
  /** @deprecated Use `Diagnostic` from 'konverge'. */ type Complaint,
  /** @deprecated Internal. */ refuse,
} from '../../lib/compat/preflight.ts';
export { preflightSettings, preflightVars } from './vars.ts';
