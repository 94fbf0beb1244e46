// Names that a release exported from 'konverge/cluster' and that have since been renamed or made internal.

export {
  /** @deprecated Use `releaseSources`. */ releaseSources as filesOf,
} from '../../cluster/artifacts/sources.ts';
export {
  /** @deprecated Use `GroupLookup`. */ type GroupLookup as GroupOf,
  /** @deprecated Use `roleVars`. */ roleVars as settingsOf,
} from '../../cluster/role-vars/index.ts';
export {
  /** @deprecated Use `hasKubeletConfig`. */ hasKubeletConfig as saysOfKubelets,
  /** @deprecated Use `hasNetworkPlugin`. */ hasNetworkPlugin as hasNetwork,
  /** @deprecated Use `usesServerTlsBootstrap`. */ usesServerTlsBootstrap as certifiesKubelets,
} from '../../cluster/schema/index.ts';
export {
  /** @deprecated Use `formatMetrics`. */ formatMetrics as metricsOf,
  /** @deprecated Use `formatStatus`. */ formatStatus as statusText,
  /** @deprecated Use `getStatus`. */ getStatus as statusOf,
  /** @deprecated Use `statusSchema`. */ statusSchema as statusShape,
} from '../../cluster/status/index.ts';
export {
  /** @deprecated Use `isEtcdMember`. */ isEtcdMember as hasMember,
  /** @deprecated Use `usesExternalEtcd`. */ usesExternalEtcd as isExternal,
} from '../../cluster/topology.ts';
