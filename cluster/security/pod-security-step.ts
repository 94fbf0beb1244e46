import type { Step } from '../../lib/index.ts';
import { podSecurityPreflight } from '../../roles/pod-security-preflight/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, isControlPlane } from '../topology.ts';
import { resolvePodSecurity } from './pod-security.ts';
import { getSecuritySetting } from './schema.ts';

/** Under `--check`, lists the running pods that `security.podSecurity` would refuse. */
export const podSecurityStep: Step<ClusterVars> = podSecurityPreflight
  .for(({ vars }: ClusterHost) => {
    const { enforce, version, exemptions } = resolvePodSecurity(getSecuritySetting(vars, 'podSecurity') || true, vars);
    const exempt = { exemptNamespaces: exemptions.namespaces, exemptRuntimeClasses: exemptions.runtimeClasses };
    return { enforce, version, ...exempt, apiPort: vars.cluster.apiPort };
  })
  .when((host) => isControlPlane(host) && Boolean(getSecuritySetting(host.vars, 'podSecurity')));
