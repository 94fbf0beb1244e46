import { z } from 'zod';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

export const controlPlaneConfigVars = z.strictObject(clusterShape);

export type ControlPlaneConfigVars = z.output<typeof controlPlaneConfigVars>;
