import { type HostHandle, type Probe, sh } from '../../lib/index.ts';
import { defineFetchUrl, named, runState, withQuery } from '../../lib/internal.ts';
import { defineQuietRetry } from '../../lib/resources/transfers/retry.ts';
import { getBundleUrl, type MirrorVars } from './mirrors.ts';

/** The releases, charts and manifests of a bundle. */
export type BundleIndex = readonly { readonly path: string; readonly sha256: string }[];

/** A run keeps the first answer, so that all its steps choose the same versions even if the server then stops. */
const getIndexes = runState(() => new Map<string, BundleIndex>());

/** Returns an empty list if `mirror` is not a bundle, or if the host cannot get its SHA256SUMS. */
export async function readBundleIndex({ read }: HostHandle, vars: Pick<MirrorVars, 'mirror'>): Promise<BundleIndex> {
  const url = getBundleUrl(vars);
  if (url === undefined) return [];
  const indexes = getIndexes();
  const index = indexes.get(url) ?? (await read(indexProbe(`${url}/SHA256SUMS`)));
  if (index.length > 0) indexes.set(url, index);
  return index;
}

function indexProbe(url: string): Probe<BundleIndex> {
  const script = sh`${defineFetchUrl}
${defineQuietRetry()}
if command -v curl >/dev/null; then
  sums=$(retry buffer_output curl_url ${url} -fsSL --connect-timeout 10 --max-time 60)
else
  sums=$(retry buffer_output wget_attempt ${url} -T 10 -O -)
fi 2>/dev/null || exit 0
printf '%s\n' "$sums" | grep -E ' [ *](github|calico|pinned)/' || :`;
  const parse = (out: Buffer): BundleIndex =>
    [...out.toString('utf8').matchAll(/^([0-9a-f]{64}) [ *](.+)$/gm)].map(([, sha256 = '', path = '']) => ({
      path,
      sha256,
    }));
  return withQuery({ kind: 'fixed', output: '' }, { script: named('bundle-index', script), parse, assumed: [] });
}

export const describeBundled = (name: string, version: string, fallback: string): string =>
  `using ${name} ${version} from the bundle, which lacks the default, ${fallback}`;
