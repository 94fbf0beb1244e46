import { etcdPrerequisite } from '../../kube/etcd/versions.ts';
import type { Step } from '../../lib/index.ts';
import { etcdIntermediate } from '../../roles/etcd-intermediate/index.ts';
import { networkPreflight } from '../../roles/network-preflight/index.ts';
import { releasePreflight } from '../../roles/release-preflight/index.ts';
import { listBackupDefects } from '../artifacts/release-problems.ts';
import { artifactSources } from '../artifacts/sources.ts';
import { getCiliumVersion } from '../network/cilium.ts';
import { networkPreflightSteps } from '../network/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { pluginName } from '../schema/plugin-name.ts';
import { podSecurityStep } from '../security/pod-security-step.ts';
import { type ClusterHost, isControlPlane, usesExternalEtcd } from '../topology.ts';
import { usesDualStack } from './addresses.ts';

/** Returns the versions, other than those of Kubernetes and containerd, that upgrade-preflight checks. */
export const upgradeTargets = ({ vars }: ClusterHost) => ({
  etcdVersion: vars.versions.etcd,
  calico: pluginName(vars) === 'calico' ? vars.versions.calico : undefined,
  // `site` may keep an older version, so the checks that both playbooks share do not compare the default.
  ...(pluginName(vars) === 'cilium' && { cilium: getCiliumVersion(vars) }),
});

/** Takes external etcd through the release that `versions.etcd` requires first. Run it with `serial: 1`. */
export const etcdIntermediateStep: Step<ClusterVars> = etcdIntermediate
  .for(({ vars }: ClusterHost) => {
    const target = vars.versions.etcd;
    const version = etcdPrerequisite(target)?.release ?? target;
    const source = artifactSources('etcd', { ...vars, versions: { ...vars.versions, etcd: version } });
    return { target, version, source, dataDir: vars.etcd.dataDir };
  })
  .when((host) => usesExternalEtcd(host) && etcdPrerequisite(host.vars.versions.etcd) !== undefined)
  .tagged('etcd');

/** The checks that compare the vars with the running cluster. Run them on all nodes with `anyErrorsFatal`. */
export const clusterPreflightSteps: readonly Step<ClusterVars>[] = [
  networkPreflight
    .for(({ vars: { cluster } }: ClusterHost) => ({
      podSubnet: cluster.podSubnet,
      serviceSubnet: cluster.serviceSubnet,
    }))
    .when((host) => usesDualStack(host) || host.dnsName !== undefined)
    .tagged('preflight'),
  releasePreflight
    .for(({ vars }: ClusterHost) => ({ excluded: [...listBackupDefects(vars)], apiPort: vars.cluster.apiPort }))
    .when((host) => isControlPlane(host) && listBackupDefects(host.vars).length > 0),
  podSecurityStep,
  // A worker checks for itself if its firewall could close the ports in use, because --limit may exclude the others.
  ...networkPreflightSteps.map((step) =>
    step.when((host: ClusterHost) => isControlPlane(host) || host.vars.firewall === 'rules').tagged('firewalld'),
  ),
];
