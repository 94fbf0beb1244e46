import { withBothFixNames } from '../../compat/fix-option.ts';
import { builtInVars, listRedefinedVars } from '../../compat/redefined-vars.ts';
import type { Problem } from '../../lib/index.ts';
import { getAtPath, memoize } from '../../lib/internal.ts';
import { type ClusterCheck, checkEach, type Feature } from '../core/feature.ts';
import { at, note } from '../core/problems.ts';
import { getClusterVars, isClusterHost, isControlPlane, isNode } from '../core/topology.ts';
import { checkAddons } from '../features/addons/check.ts';
import { addonsFeature } from '../features/addons/index.ts';
import { backupFeature } from '../features/backup.ts';
import { certificatesFeature, checkCertificates } from '../features/certificates/index.ts';
import { checkCis } from '../features/cis/index.ts';
import { checkCoredns, dnsFeature } from '../features/dns.ts';
import {
  checkCalicoMirror,
  checkChecksums,
  checkPauseImage,
  checkVersions,
  downloadsFeature,
} from '../features/downloads.ts';
import { checkEndpoint, checkEndpointName, checkFailover, endpointFeature } from '../features/endpoint/index.ts';
import { checkEtcd, etcdFeature } from '../features/etcd.ts';
import { checkEndpointPort, checkListeners, checkNodePorts } from '../features/firewall/checks.ts';
import { firewallFeature } from '../features/firewall/index.ts';
import { healthFeature } from '../features/health/index.ts';
import { checkSysctls, checkSysctlValues } from '../features/host/checks.ts';
import { hostFeature } from '../features/host/index.ts';
import { checkComponents, checkPodCapacity } from '../features/kubeadm/checks/index.ts';
import { checkReservedFlags } from '../features/kubeadm/checks/reserved-flags.ts';
import { kubeadmFeature } from '../features/kubeadm/index.ts';
import {
  checkCalico,
  checkCniPlugins,
  checkManifest,
  checkPlugin,
  checkPodNetwork,
  networkFeature,
} from '../features/network/index.ts';
import { checkNodeMetadata, checkSchedulable } from '../features/nodes/checks.ts';
import { nodesFeature } from '../features/nodes/index.ts';
import { preflightFeature } from '../features/preflight.ts';
import { checkCniPluginNames, checkContainerd, checkInsecureRegistries, runtimeFeature } from '../features/runtime.ts';
import { checkSecurity, securityFeature } from '../features/security/index.ts';
import { checkHostAddresses, checkUniqueAddresses } from '../features/topology/host-addresses.ts';
import { checkIdle, checkNodeGroups, checkSameCluster, topologyFeature } from '../features/topology/index.ts';
import { checkNetworks, checkVip } from '../features/topology/networks.ts';
import { checkBatchLabel, upgradeFeature } from '../features/upgrade/index.ts';
import type { ClusterVars } from '../vars.ts';
import { checkEffects, resolveEffects } from './effects.ts';

const features: readonly Feature[] = [
  topologyFeature,
  downloadsFeature,
  hostFeature,
  firewallFeature,
  endpointFeature,
  networkFeature,
  runtimeFeature,
  preflightFeature,
  kubeadmFeature,
  etcdFeature,
  dnsFeature,
  securityFeature,
  nodesFeature,
  addonsFeature,
  upgradeFeature,
  backupFeature,
  certificatesFeature,
  healthFeature,
];

export const declaredEffects = Object.fromEntries(features.flatMap(({ effects }) => Object.entries(effects)));
const effects = resolveEffects(declaredEffects);
const rules = features.flatMap((feature) => Object.entries(feature.rules ?? {}));
const advice = features.flatMap((feature) => feature.advice ?? []);

function checkRules(vars: ClusterVars): readonly Problem[] {
  return rules.flatMap(([name, rule]) => {
    const path = name.split('.');
    const value = getAtPath(vars, path);
    if (Array.isArray(value)) return value.flatMap((item, index) => at([...path, index], rule(item)));
    return value === undefined ? [] : at(path, rule(value));
  });
}

const valueChecks = [checkRules, checkSysctlValues, checkCniPluginNames, checkManifest, checkEndpointName];

/** Checks the vars that are free text to the schema. */
const checkValues: ClusterCheck = (hosts) => checkEach(hosts, (vars) => valueChecks.flatMap((check) => check(vars)));

/** Returns notes about valid but questionable settings. */
const checkAdvice: ClusterCheck = (hosts) =>
  hosts.flatMap((host) => {
    const notes = advice.flatMap(({ path, appliesTo, hint, fix }) => {
      const message = appliesTo?.(host) === false ? undefined : hint(host.vars, hosts.length);
      return at(path, message !== undefined && note(message, typeof fix === 'string' ? fix : fix(hosts.length)));
    });
    return [...notes, ...checkInsecureRegistries(host.vars), ...checkIdle(host)].map((problem) => ({
      ...problem,
      host: host.name,
    }));
  });

/** Checks the network plugin, CoreDNS and the certificates. The control-plane nodes configure them for the whole cluster. */
const checkClusterSettings: ClusterCheck = (hosts) => {
  const cluster = getClusterVars(hosts);
  if (cluster === undefined) return [];
  return [
    ...checkEach(hosts.filter(isControlPlane), (vars) => [
      ...checkPlugin(vars),
      ...checkCoredns(vars),
      ...checkCertificates(vars),
    ]),
    ...checkEach(hosts.filter(isNode), (vars) => checkCniPlugins(vars, cluster)),
  ];
};

const checkRedefinedVars: ClusterCheck = ([first]) =>
  listRedefinedVars(first?.vars ?? {}).flatMap((name) =>
    at(
      [name],
      note(
        "has a schema of your own, so konverge's var of that name keeps its default",
        `rename your var, or derive its schema from clusterVars.shape.${name}`,
      ),
    ),
  );

const checks: readonly ClusterCheck[] = [
  checkRedefinedVars,
  checkSameCluster,
  checkNetworks,
  checkUniqueAddresses,
  checkHostAddresses,
  checkVip,
  checkNodeGroups,
  checkSchedulable,
  checkNodeMetadata,
  checkBatchLabel,
  checkEtcd,
  checkEndpointPort,
  checkEndpoint,
  checkNodePorts,
  checkReservedFlags,
  checkFailover,
  checkCalicoMirror,
  checkChecksums,
  checkPauseImage,
  checkVersions,
  checkCalico,
  checkPodNetwork,
  checkClusterSettings,
  checkSysctls,
  checkContainerd,
  checkAddons,
  checkSecurity,
  checkCis,
  checkAdvice,
];

/** Checks with general rules. They are silent about a var that one of the checks above has refused with a specific reason. */
const generalChecks: readonly ClusterCheck[] = [
  checkComponents,
  checkValues,
  checkListeners,
  checkPodCapacity,
  (hosts) => checkEffects(hosts, effects),
];

/** Returns every problem that can be found in the vars without connecting to a host. */
export const checkCluster: ClusterCheck = (all) => {
  // Hosts that share their vars keep sharing them, because some checks run once for each set of vars.
  const getVars = memoize(builtInVars<ClusterVars>);
  const hosts = all.filter(isClusterHost).map((host) => ({ ...host, vars: getVars(host.vars) }));
  const specific = checks.flatMap((check) => check(hosts));
  const refused = new Set(specific.filter(({ severity }) => severity === undefined).map(({ path }) => path.join('.')));
  const general = generalChecks.flatMap((check) => check(hosts)).filter(({ path }) => !refused.has(path.join('.')));
  return [...specific, ...general].map(withBothFixNames);
};
