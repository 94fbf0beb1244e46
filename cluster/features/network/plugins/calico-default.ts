import { selectSettings } from '../../../../kube/calico/settings.ts';
import { type CalicoState, calicoStateProbe, type FailedRead } from '../../../../kube/calico/state.ts';
import { isWritten } from '../../../core/fields.ts';
import type { RunningDefault } from '../../../core/running-defaults.ts';
import { createFinding, type Finding } from '../../../core/status.ts';
import { type ClusterHost, getApiServer, isControlPlane } from '../../../core/topology.ts';

const hasUnsetVars = ({ vars: { network, calico } }: ClusterHost): boolean =>
  network.plugin === 'calico' && (calico.variant === undefined || calico.encapsulation === undefined);

/**
 * Decides `calico.variant` and `calico.encapsulation`. They stay unset while no API server of a running cluster answers:
 * the firewall then admits every choice, and the role calico reads the cluster once it is repaired.
 */
export const calicoDefault: RunningDefault<CalicoState | FailedRead> = {
  probe: (host) =>
    isControlPlane(host) && hasUnsetVars(host) ? calicoStateProbe(getApiServer(host), { mayBeDown: true }) : undefined,
  decide({ hosts }) {
    const controlPlanes = hosts.filter(({ host }) => isControlPlane(host));
    const [running] = controlPlanes.flatMap(({ fact }) => (fact === undefined || 'problem' in fact ? [] : fact));
    const isKnown = running !== undefined || controlPlanes.every(({ state }) => state === 'new');
    return ({ host }) =>
      isKnown && hasUnsetVars(host) ? { calico: selectSettings(host.vars.calico, running) } : undefined;
  },
};

const deleteTypha = 'kubectl -n kube-system delete deployment,service,pdb calico-typha --ignore-not-found';

const exposure = "Calico's Typha has no TLS, so any client of port 5473 can read the policies, Services and pod labels";

/** Warns about a Typha that the vars do not ask for. `hosts` have the decided vars, and `pods` run in kube-system. */
export function typhaFindings(
  hosts: readonly ClusterHost[],
  pods: readonly { readonly name: string }[],
): readonly Finding[] {
  const vars = hosts.find(isControlPlane)?.vars;
  if (vars?.network.plugin !== 'calico') return [];
  const { calico } = vars;

  if (calico.variant === 'plain' && pods.some(({ name }) => name.startsWith('calico-typha-'))) {
    const fix = `run npx konverge site; if Typha stays, follow its note, or run ${deleteTypha} once calico-node has rolled out`;
    return [createFinding('warning', 'pod', `Typha still runs, but the vars do not ask for it. ${exposure}`, { fix })];
  }

  if (calico.variant !== 'typha' || isWritten(calico, 'variant') || isWritten(calico, 'typhaReplicas')) return [];
  const fix =
    'set calico.variant: plain and run npx konverge site; to keep Typha, set it to typha and filter that port';
  return [createFinding('warning', 'pod', exposure, { fix })];
}
