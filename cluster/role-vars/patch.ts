import { builtInVars } from '../../compat/redefined-vars.ts';
import { patchSettings } from '../../roles/os-patch/vars.ts';
import type { ClusterHost } from '../topology.ts';
import { buildEndpointVars } from './kubeadm.ts';
import { runtimeRoleVars } from './runtime.ts';

/** Builds the vars of role os-patch. */
export function buildOsPatchVars(host: ClusterHost) {
  const { seconds, deleteUnmanagedPods } = runtimeRoleVars.nodeDrained(host);
  const { rebootOnce, ...settings } = builtInVars(host.vars).patch ?? patchSettings.parse({});
  return { ...settings, rebootOnce, ...buildEndpointVars(host.vars), drainSeconds: seconds, deleteUnmanagedPods };
}
