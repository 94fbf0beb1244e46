// Reads the pods of a large cluster in pages. `kubectl get` would hold all of them in memory, which takes gigabytes.

import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import { type HostHandle, lines, type Probe, sh } from '../../lib/index.ts';
import { memoizeWeakly, named } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

/** About 8 MB of JSON. */
const pageSize = 1000;

const pageSchema = z.object({
  metadata: z.object({ continue: z.string().default('') }),
  items: z.array(z.unknown()),
});

const compress = sh`gzip -1 | base64`;
const decompress = (out: Buffer): Buffer => gunzipSync(Buffer.from(out.toString('latin1'), 'base64'));

/** The start of any gzip file, in base64. */
const compressedPrefix = 'H4sI';

/** Keeps a list that must be read by a single probe, such as that of a resource, within the limit for its output. */
export const compressedIfLarge = <State>(probe: Probe<State>): Probe<State> => ({
  script: sh`print_list() {
${probe.script}
}
list=$(print_list) || exit
if [ "\${#list}" -lt 1000000 ]; then printf '%s\n' "$list"; else printf '%s\n' "$list" | ${compress}; fi`,
  parse: (out) => probe.parse(out.toString('latin1', 0, 4) === compressedPrefix ? decompress(out) : out),
});

interface PodQuery {
  /** The API path of the list, with any selectors. Default: all pods. */
  readonly list?: string;
  readonly limit?: number;
}

/**
 * Returns a function that reads a list of pods, and keeps only what `summarize` makes of each page.
 * @see https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks
 */
export function definePodReader<Summary>(summarize: (pods: readonly unknown[]) => Summary) {
  const parse = memoizeWeakly((out: Buffer) => {
    const json = decompress(out).toString('utf8');
    const { metadata, items } = pageSchema.parse(JSON.parse(json));
    return { token: metadata.continue, summary: summarize(items) };
  });
  return async (
    read: HostHandle['read'],
    api: ApiServer,
    { list = '/api/v1/pods', limit = pageSize }: PodQuery = {},
  ): Promise<readonly Summary[]> => {
    const summaries: Summary[] = [];
    let token = '';
    do {
      const path = `${list}${list.includes('?') ? '&' : '?'}pretty=false&limit=${limit}&continue=${encodeURIComponent(token)}`;
      // The run keeps the output of its probes, and compressed it is less than a tenth.
      const script = sh`page=$(k get --raw ${path}) || exit 1
printf %s "$page" | ${compress}`;
      const page = await read({ script: named('pod-page', lines(defineKubectl(api), script)), parse });
      summaries.push(page.summary);
      token = page.token;
    } while (token !== '');
    return summaries;
  };
}
