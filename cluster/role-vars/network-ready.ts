import type { HostView } from '../../lib/index.ts';
import { networkPlugin } from '../network/index.ts';
import type { ClusterVars } from '../schema/index.ts';

export const networkReadyOf = ({ vars }: HostView<ClusterVars>) => ({
  apiPort: vars.cluster.apiPort,
  ...networkPlugin(vars).ready(vars),
});
