// Decides `firewall` and `selinux` where they are unset. What stays unset changes nothing, and preflight refuses the host
// if its firewall or SELinux could block the cluster.

import { type Protections, parseProtections, printProtections } from '../../../kube/host/protections.ts';
import { parseReport, reports } from '../../../kube/host/report.ts';
import { type Probe, sh } from '../../../lib/index.ts';
import { named, omitUndefined } from '../../../lib/internal.ts';
import { publicService, servicePath } from '../../../roles/firewalld/internal.ts';
import type { ObservedHost, RunningDefault } from '../../core/running-defaults.ts';
import { isControlPlane, isEtcdMember, isWorker } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { networkPlugin } from '../network/schema.ts';

export interface HostProtections extends Protections {
  /** Whether the host has had `firewall: rules`. */
  readonly hasOwnRules: boolean;
}

export const protectionsProbe: Probe<HostProtections> = {
  script: named(
    'protections',
    sh`${printProtections}
[ ! -e ${servicePath(publicService)} ] || echo 'own-rules yes'`,
  ),
  parse(out) {
    const report = parseReport(out.toString());
    return { ...parseProtections(report), hasOwnRules: reports(report, 'own-rules') };
  },
};

type Observed = ObservedHost<HostProtections>;

/** A host that only serves a bundle or the time never becomes a member, so it does not follow them. */
const isJoining = ({ host, state }: Observed): boolean =>
  state === 'new' && (isControlPlane(host) || isWorker(host) || isEtcdMember(host));

/** Without the ports of a project's own network plugin, the rules would block pod traffic. */
const knowsPluginPorts = (vars: ClusterVars): boolean =>
  !['none', 'manifest', 'chart'].includes(vars.network.plugin) || networkPlugin(vars).ports(vars).length > 0;

/** Whether some member has the value, and all others lack the program. */
const agreeOn = <Value extends string>(values: readonly Value[], value: Value): boolean =>
  values.includes(value) && values.every((each) => each === value || each === 'absent');

export const protectionsDefault: RunningDefault<HostProtections> = {
  probe: ({ vars }) => (vars.firewall === undefined || vars.selinux === undefined ? protectionsProbe : undefined),
  decide({ hosts }) {
    const members = hosts.flatMap(({ state, fact }) => (state === 'member' && fact !== undefined ? [fact] : []));
    const isFirewalldOff = agreeOn(
      members.map(({ firewalld }) => firewalld),
      'off',
    );
    const isPermissive = agreeOn(
      members.map(({ selinux }) => selinux),
      'permissive',
    );
    const clusterVars = hosts.find(({ host }) => isControlPlane(host))?.host.vars;
    const canOpenPorts = clusterVars !== undefined && knowsPluginPorts(clusterVars);

    function decideFirewall(observed: Observed, fact: HostProtections): ClusterVars['firewall'] {
      if (observed.host.vars.firewall !== undefined || fact.firewalld !== 'on') return undefined;
      if (fact.hasOwnRules) return 'rules';
      if (fact.isUfwActive || observed.state !== 'new') return undefined;
      if (isJoining(observed) && isFirewalldOff) return 'off';
      return canOpenPorts ? 'rules' : undefined;
    }

    function decideSelinux(observed: Observed, fact: HostProtections): ClusterVars['selinux'] {
      const follows = isJoining(observed) && isPermissive && fact.selinux === 'enforcing';
      return observed.host.vars.selinux === undefined && follows ? 'permissive' : undefined;
    }

    return (observed) => {
      const { fact } = observed;
      if (fact === undefined) return undefined;
      const patch = omitUndefined({ firewall: decideFirewall(observed, fact), selinux: decideSelinux(observed, fact) });
      return Object.keys(patch).length === 0 ? undefined : patch;
    };
  },
};
