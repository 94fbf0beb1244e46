// The types that this entry point's signatures use. A package that emits declarations must be able to name each of them.

export type { ChartVars, Checked } from '../../cluster/core/pins.ts';
export type { KubeProxyVars, PluginChoice } from '../../cluster/core/settings.ts';
export type { ClusterHost } from '../../cluster/core/topology.ts';
export type { Versions } from '../../cluster/core/versions.ts';
export type { ChangeVars } from '../../cluster/features/endpoint/plays.ts';
export type { DriftSteps } from '../../cluster/features/kubeadm/drift.ts';
export type { NetworkVars } from '../../cluster/features/network/schema.ts';
export type { SecurityVars } from '../../cluster/features/security/components.ts';
export type { Sources } from '../../commands/bundle/context.ts';
export type { DebianArchives } from '../../commands/bundle/local-archives.ts';
export type { InitOptions } from '../../commands/init/cluster-files.ts';
export type { NetworkSettings } from '../../commands/lock/http.ts';
export type { ClusterPlaybook } from '../../commands/node-task.ts';
export type { MirrorVars } from '../../kube/downloads/mirrors.ts';
export type { Key, PackageRepositories, Source, SourceVars } from '../../kube/downloads/sources.ts';
export type { FileContent } from '../../kube/kubeadm/component-files.ts';
export type { NodeIdentity } from '../../kube/kubelet/serving-requests.ts';
export type { ReadResult } from '../../lib/cli/commands.ts';
export type { FinishedRun, RemoteChart } from '../../lib/internal.ts';
