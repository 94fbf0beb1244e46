import { checkAdmission } from '../../kube/api/admission.ts';
import type { Update } from '../../kube/api/dry-run.ts';
import { type ApiServer, apiProbe } from '../../kube/api/kubectl.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import { findRemovedFlags } from '../../kube/kubeadm/component-flags.ts';
import type { Machine } from '../../kube/kubeadm/config.ts';
import { checkVersionSkew } from '../../kube/upgrade/skew.ts';
import { type ClusterVersions, configuredVersion } from '../../kube/upgrade/versions.ts';
import { type Context, type Diagnostic, type Probe, sh } from '../../lib/index.ts';
import { isAtLeast, problemIf } from '../../lib/internal.ts';
import type { UpgradePreflightVars } from './vars.ts';

/** A deprecated API that a client has requested since the API server started. */
interface DeprecatedApi {
  /** For example `policy/v1beta1`. */
  readonly groupVersion: string;
  readonly resource: string;
  /** The minor version that removes it. */
  readonly removedIn: string;
}

/** Reads the metric apiserver_requested_deprecated_apis, available since Kubernetes 1.19. */
export function deprecatedApisProbe(api: ApiServer): Probe<readonly DeprecatedApi[]> {
  const script = sh`metrics=$(k get --raw /metrics) || exit 1
printf '%s\n' "$metrics" | grep '^apiserver_requested_deprecated_apis{'
exit 0`;
  return apiProbe('deprecated-apis', api, script, (text) => text.split('\n').flatMap(parseMetric));
}

function parseMetric(line: string): readonly DeprecatedApi[] {
  const label = (name: string): string => new RegExp(`[{,]${name}="([^"]*)"`).exec(line)?.[1] ?? '';
  const removedIn = label('removed_release');
  if (removedIn === '') return [];
  return [{ groupVersion: `${label('group') || 'core'}/${label('version')}`, resource: label('resource'), removedIn }];
}

/** Checks version skew, the control-plane nodes and their flags. */
export function checkCluster(
  running: ClusterVersions,
  hosts: readonly Machine[],
  vars: UpgradePreflightVars,
): readonly Diagnostic[] {
  const { nodes, components } = running;
  const unknownHosts = [...new Set(components.map(({ host }) => host))].filter(
    (host) => !hosts.some(({ name }) => name === host),
  );
  const notReady = hosts.filter(({ name }) => nodes.find((node) => node.name === name)?.ready !== true);
  return [
    ...checkVersionSkew(running, vars.version),
    ...problemIf(notReady.length > 0, {
      message: `control-plane nodes are not Ready: ${notReady.map(({ name }) => name).join(', ')}`,
      fix: 'recover them first (see `kubectl describe node`): the other nodes must serve the API while one is upgraded',
    }),
    ...problemIf(unknownHosts.length > 0, {
      message: `control-plane pods exist on ${unknownHosts.join(', ')}, which the inventory does not list as control plane`,
      fix: "add the hosts to hosts.ts; for one that no longer exists, set `state: 'leaving'` and run npx konverge remove. Until then, kubelets, kube-proxy and CoreDNS cannot be upgraded",
    }),
    ...checkComponentFlags(vars),
  ];
}

const namespace = 'kube-system';

/** One object of each kind that kubeadm writes after it has replaced the control plane. */
const kubeadmUpdates: readonly Update[] = [
  { kind: 'ConfigMap', namespace, name: 'kubeadm-config' },
  { kind: 'Role', namespace, name: 'kubeadm:kubelet-config' },
  { kind: 'RoleBinding', namespace, name: 'kubeadm:kubelet-config' },
  { kind: 'ClusterRole', name: 'kubeadm:get-nodes' },
  { kind: 'ClusterRoleBinding', name: 'kubeadm:get-nodes' },
  { kind: 'Deployment', namespace, name: 'coredns' },
  { kind: 'DaemonSet', namespace, name: 'kube-proxy' },
];

/** Reports the webhooks and policies at which `kubeadm upgrade apply` would fail. */
export async function checkKubeadmUpdates(
  context: Pick<Context, 'host' | 'read' | 'note'>,
  running: Pick<ClusterVersions, 'configuration'>,
  vars: Pick<UpgradePreflightVars, 'version' | 'apiPort' | 'ignoreAdmissionErrors'>,
): Promise<readonly Diagnostic[]> {
  if (configuredVersion(running) === vars.version) return [];
  const { ignoreAdmissionErrors } = vars;
  const api = hostApiServer(context.host, vars);
  return checkAdmission(context, { api, workloads: [], updates: kubeadmUpdates, ignoreAdmissionErrors });
}

/** Reports requested APIs that the target version removes. */
export function checkRemovedApis(
  requested: readonly DeprecatedApi[],
  running: Pick<ClusterVersions, 'configuration' | 'api'>,
  version: string,
  ignored: readonly string[] = [],
): readonly Diagnostic[] {
  // Ignore APIs that the current version has already removed.
  const current = configuredVersion(running) ?? running.api;
  const removed = requested.filter(({ removedIn }) => isAtLeast(version, removedIn) && !isAtLeast(current, removedIn));
  const blocking = removed.filter(({ groupVersion }) => !ignored.includes(groupVersion));
  const names = new Set(blocking.map(({ groupVersion, resource }) => `${groupVersion} ${resource}`));
  const override = new Set([...ignored, ...blocking.map(({ groupVersion }) => groupVersion)]);
  return problemIf(blocking.length > 0, {
    message: `APIs removed in ${version} have been requested since the API server started: ${[...names].join(', ')}`,
    fix: `migrate the clients (see the Deprecated API Migration Guide on kubernetes.io). One request, even a scanner's, counts until that API server restarts: if nothing needs these APIs, pass -e 'ignoreRemovedApis=${JSON.stringify([...override])}'`,
  });
}

function checkComponentFlags(vars: UpgradePreflightVars): readonly Diagnostic[] {
  const components = [
    ['kube-apiserver', vars.apiServer],
    ['kube-controller-manager', vars.controllerManager],
    ['kube-scheduler', vars.scheduler],
  ] as const;
  return components.flatMap(([component, { extraArgs }]) => {
    const removed = findRemovedFlags(component, Object.keys(extraArgs), vars.version);
    if (removed.length === 0) return [];
    return {
      message: `${component} ${vars.version} would not start with ${removed.join(', ')}`,
      fix: 'remove the flags from the kubeadm extra arguments in group_vars and from the kubeadm-config ConfigMap',
    };
  });
}
