import { z } from 'zod';
import { releaseShape } from '../../kube/downloads/defaults.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact } from '../../lib/index.ts';

/** The role's vars. Add a var here. */
export const input = z.strictObject({ ...releaseShape('1.3.6', artifact), ...takeOverShape });

/** The packages that install a second runc. */
export const conflictingPackages: readonly string[] = ['runc', 'containerd.io'];
