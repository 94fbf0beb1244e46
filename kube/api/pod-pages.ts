// Reads all pods of a large cluster in pages. `kubectl get` would hold all of them in memory, which takes gigabytes.

import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import { type HostHandle, lines, sh } from '../../lib/index.ts';
import { memoizeWeakly, named } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

/** About 8 MB of JSON. */
const pageSize = 1000;

const pageSchema = z.object({
  metadata: z.object({ continue: z.string().default('') }),
  items: z.array(z.unknown()),
});

/**
 * Returns a function that reads all pods, and keeps only what `summarize` makes of each page.
 * @see https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks
 */
export function definePodReader<Summary>(summarize: (pods: readonly unknown[]) => Summary) {
  const parse = memoizeWeakly((out: Buffer) => {
    const json = gunzipSync(Buffer.from(out.toString('latin1'), 'base64')).toString('utf8');
    const { metadata, items } = pageSchema.parse(JSON.parse(json));
    return { token: metadata.continue, summary: summarize(items) };
  });
  return async (read: HostHandle['read'], api: ApiServer, limit = pageSize): Promise<readonly Summary[]> => {
    const summaries: Summary[] = [];
    let token = '';
    do {
      const path = `/api/v1/pods?pretty=false&limit=${limit}&continue=${encodeURIComponent(token)}`;
      // The run keeps the output of its probes, and compressed it is less than a tenth.
      const script = sh`page=$(k get --raw ${path}) || exit 1
printf %s "$page" | gzip -1 | base64`;
      const page = await read({ script: named('pod-page', lines(defineKubectl(api), script)), parse });
      summaries.push(page.summary);
      token = page.token;
    } while (token !== '');
    return summaries;
  };
}
