import { pluginName } from '../../lib/compat/calico-enabled.ts';
import type { Problem } from '../../lib/index.ts';
import { calicoSettings } from '../../roles/calico/index.ts';
import { isNode } from '../topology.ts';
import type { ClusterCheck } from './cluster-host.ts';

const plainLimit = 50;
const { typhaReplicas: defaultTyphaReplicas } = calicoSettings.parse({});

/** Typha has a node for each replica (the role lowers the default to fit), and large clusters are advised to use it. */
export const calico: ClusterCheck = (all) => {
  const hosts = all.filter(isNode);
  const vars = hosts[0]?.vars;
  if (vars === undefined || pluginName(vars) !== 'calico') return [];
  const { variant, typhaReplicas } = vars.calico;
  const problems: Problem[] = [];
  if (variant === 'typha' && typhaReplicas > Math.max(hosts.length, defaultTyphaReplicas)) {
    problems.push({
      path: ['calico', 'typhaReplicas'],
      message: `${typhaReplicas} replicas need a host each, as they listen on port 5473 of it, and there are ${hosts.length}`,
      fix: `take ${hosts.length} at most, or calico.variant: plain`,
    });
  }
  if (variant === 'plain' && hosts.length > plainLimit) {
    const message = `${hosts.length} hosts are many for Calico without Typha`;
    problems.push({ path: ['calico', 'variant'], message, fix: 'consider typha', severity: 'note' });
  }
  return problems;
};
