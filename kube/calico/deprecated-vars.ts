import { z } from 'zod';
import { deprecatedVar } from '../../lib/internal.ts';

const what = 'giving kubernetesVersion or timeout to role calico';
const replacement = 'delete them, set variant, and add the role networkReady after it to wait for the network';

/** `kubernetesVersion` was required while the role waited for the rollout, so it identifies callers that rely on the wait. */
export const legacyCalicoVars = {
  kubernetesVersion: deprecatedVar(z.string(), what, replacement).optional(),
  timeout: deprecatedVar(z.int().positive(), what, replacement).optional(),
};
