import type { Problem } from '../../lib/index.ts';
import { getAtPath, unlessUndecrypted } from '../../lib/internal.ts';
import { type ClusterCheck, type Feature, onEachHost } from '../core/feature.ts';
import { at } from '../core/problems.ts';
import { isClusterHost } from '../core/topology.ts';
import { addonsFeature } from '../features/addons/index.ts';
import { backupFeature } from '../features/backup.ts';
import { certificatesFeature } from '../features/certificates/index.ts';
import { cisFeature } from '../features/cis/index.ts';
import { dnsFeature } from '../features/dns.ts';
import { downloadsFeature } from '../features/downloads.ts';
import { endpointFeature } from '../features/endpoint/index.ts';
import { etcdFeature } from '../features/etcd.ts';
import { firewallFeature } from '../features/firewall/index.ts';
import { healthFeature } from '../features/health/index.ts';
import { hostFeature } from '../features/host/index.ts';
import { kubeadmFeature } from '../features/kubeadm/index.ts';
import { networkFeature } from '../features/network/index.ts';
import { nodesFeature } from '../features/nodes/index.ts';
import { preflightFeature } from '../features/preflight.ts';
import { runtimeFeature } from '../features/runtime.ts';
import { securityFeature } from '../features/security/index.ts';
import { staticPodsFeature } from '../features/static-pods/index.ts';
import { topologyFeature } from '../features/topology/index.ts';
import { upgradeFeature } from '../features/upgrade/index.ts';
import type { ClusterVars } from '../vars.ts';
import { checkEffects, resolveEffects } from './effects.ts';
import { checkListenAddresses } from './listen-addresses.ts';
import { checkRedefinedVars } from './redefined-vars.ts';

const features: readonly Feature[] = [
  topologyFeature,
  nodesFeature,
  upgradeFeature,
  etcdFeature,
  firewallFeature,
  endpointFeature,
  kubeadmFeature,
  downloadsFeature,
  networkFeature,
  dnsFeature,
  certificatesFeature,
  hostFeature,
  runtimeFeature,
  preflightFeature,
  addonsFeature,
  securityFeature,
  staticPodsFeature,
  cisFeature,
  backupFeature,
  healthFeature,
];

export const declaredEffects = Object.fromEntries(features.flatMap(({ effects }) => Object.entries(effects)));
const effects = resolveEffects(declaredEffects);
const rules = features.flatMap((feature) => Object.entries(feature.rules ?? {}));

function checkRules(vars: ClusterVars): readonly Problem[] {
  return rules.flatMap(([name, rule]) => {
    const path = name.split('.');
    const value = getAtPath(vars, path);
    if (Array.isArray(value)) return value.flatMap((item, index) => at([...path, index], rule(item)));
    return value === undefined ? [] : at(path, rule(value));
  });
}

const checks = features.flatMap((feature) => feature.checks ?? []);

const generalChecks: readonly ClusterCheck[] = [
  ...features.flatMap((feature) => feature.generalChecks ?? []),
  onEachHost(checkRules),
  checkListenAddresses,
  (hosts) => checkEffects(hosts, effects),
];

/** Returns every problem that can be found in the vars without connecting to a host. */
export const checkCluster: ClusterCheck = (all) => {
  const hosts = all.filter(isClusterHost);
  // The other checks rely on the types of the built-in vars.
  const redefined = checkRedefinedVars(hosts);
  if (redefined.length > 0) return redefined;

  const run = (check: ClusterCheck): readonly Problem[] => unlessUndecrypted(() => check(hosts)) ?? [];
  const specific = checks.flatMap(run);
  const refused = new Set(specific.filter(({ severity }) => severity === undefined).map(({ path }) => path.join('.')));
  const general = generalChecks.flatMap(run).filter(({ path }) => !refused.has(path.join('.')));
  return [...specific, ...general];
};
