import type { z } from 'zod';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { waitForRollout } from '../../kube/api/waits.ts';
import type { legacyCalicoVars } from '../../kube/calico/deprecated-vars.ts';
import type { Context } from '../../lib/index.ts';

type LegacyVars = z.output<z.ZodObject<typeof legacyCalicoVars>>;

const isLegacy = (vars: LegacyVars): boolean => vars.kubernetesVersion !== undefined || vars.timeout !== undefined;

/** Derives `variant`, which these callers do not set, from the file name of the manifest. */
export function withVariant<T extends LegacyVars & { readonly source: { readonly urls: readonly string[] } }>(
  vars: T,
): T {
  const isPlain = isLegacy(vars) && !vars.source.urls.some((url) => /typha[^/]*$/.test(url));
  return isPlain ? { ...vars, variant: 'plain' } : vars;
}

export async function waitIfLegacy(
  { ensure }: Context,
  vars: LegacyVars,
  workloads: readonly string[],
  api: ApiServer,
): Promise<void> {
  if (!isLegacy(vars)) return;
  const fix = 'run `kubectl -n kube-system get pods -o wide`, then `describe` and `logs` for pods that are not Ready';
  await ensure(waitForRollout({ namespace: 'kube-system', workloads, seconds: vars.timeout ?? 600, fix }, api));
}
