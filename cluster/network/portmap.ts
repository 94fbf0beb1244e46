import type { NetworkVars } from './plugin.ts';

/** Whether the nodes have the CNI plugin that implements `hostPort`. No pod could start with a missing plugin in the chain. */
export const hasPortmap = ({ cniPlugins }: NetworkVars): boolean => cniPlugins?.plugins?.includes('portmap') ?? true;
