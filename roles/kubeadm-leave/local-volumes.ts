import { z } from 'zod';
import { apiObjectsProbe } from '../../kube/api/api-get.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import type { Probe } from '../../lib/index.ts';

const requirements = z.array(z.object({ operator: z.string(), values: z.array(z.string()).default([]) })).default([]);
const term = z.object({ matchExpressions: requirements, matchFields: requirements });

const volume = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    claimRef: z.object({ namespace: z.string(), name: z.string() }).optional(),
    nodeAffinity: z.object({ required: z.object({ nodeSelectorTerms: z.array(term) }).optional() }).optional(),
  }),
  status: z.object({ phase: z.string().optional() }).optional(),
});

const page = z.object({ items: z.array(volume) });

/**
 * Lists the claims whose volume only these Nodes can mount, as `NAMESPACE/NAME (volume NAME)`. Each provisioner has its
 * own label for the Node's name, so any key counts.
 */
function listLocalClaims(pages: readonly unknown[], nodes: readonly string[]): readonly string[] {
  const selectsOnlyNodes = ({ matchExpressions, matchFields }: z.output<typeof term>): boolean =>
    [...matchExpressions, ...matchFields].some(
      ({ operator, values }) => operator === 'In' && values.length > 0 && values.every((name) => nodes.includes(name)),
    );
  return pages
    .flatMap((each) => page.parse(each).items)
    .flatMap(({ metadata, spec: { claimRef, nodeAffinity }, status }) => {
      const terms = nodeAffinity?.required?.nodeSelectorTerms ?? [];
      const isLocal = status?.phase === 'Bound' && terms.length > 0 && terms.every(selectsOnlyNodes);
      return isLocal && claimRef !== undefined
        ? `${claimRef.namespace}/${claimRef.name} (volume ${metadata.name})`
        : [];
    });
}

export const localClaimsProbe = (nodes: readonly string[], api: ApiServer): Probe<readonly string[]> =>
  apiObjectsProbe('local-claims', api, ['/api/v1/persistentvolumes'], (pages) => listLocalClaims(pages, nodes));
