import { z } from 'zod';
import { releaseShape } from '../../kube/downloads/defaults.ts';
import { withSource } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact } from '../../lib/index.ts';

export const runcVars = withSource('runc', z.strictObject({ ...releaseShape('1.3.6', artifact), ...takeOverShape }));

/** The packages that install a second runc. */
export const conflictingPackages: readonly string[] = ['runc', 'containerd.io'];
