// Names that a release exported from 'konverge/cluster' and that have since been renamed or made internal.

export {
  /** @deprecated Use `hasNetworkPlugin`. */ hasNetworkPlugin as hasNetwork,
} from '../../cluster/core/settings.ts';
export {
  /** @deprecated Use `releaseSources`. */ releaseSources as filesOf,
} from '../../cluster/core/sources.ts';
export {
  /** @deprecated Use `statusSchema`. */ statusSchema as statusShape,
} from '../../cluster/core/status.ts';
export {
  /** @deprecated Use `GroupLookup`. */ type GroupLookup as GroupOf,
  /** @deprecated Use `isEtcdMember`. */ isEtcdMember as hasMember,
  /** @deprecated Use `usesExternalEtcd`. */ usesExternalEtcd as isExternal,
} from '../../cluster/core/topology.ts';
export {
  /** @deprecated Use `hasKubeletConfig`. */ hasKubeletConfig as saysOfKubelets,
  /** @deprecated Use `usesServerTlsBootstrap`. */ usesServerTlsBootstrap as certifiesKubelets,
} from '../../cluster/features/kubeadm/kubelet.ts';
export {
  /** @deprecated Use `roleVars`. */ roleVars as settingsOf,
} from '../../cluster/role-vars.ts';
export {
  /** @deprecated Use `getStatus`. */ getStatus as statusOf,
} from '../../commands/status/index.ts';
export {
  /** @deprecated Use `formatMetrics`. */ formatMetrics as metricsOf,
} from '../../commands/status/metrics.ts';
export {
  /** @deprecated Use `formatStatus`. */ formatStatus as statusText,
} from '../../commands/status/text.ts';
