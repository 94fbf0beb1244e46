import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';
import { etcdVars } from '../etcd/index.ts';

export const etcdDefragVars = z.strictObject({
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  etcd: clusterShape.etcd,
  etcdGroup: etcdVars.shape.etcdGroup,
});

export type EtcdDefragVars = z.output<typeof etcdDefragVars>;
