import type { BundleFile } from './store.ts';

/**
 * Returns the files in repomd.xml that dnf may fetch (all except yum's databases), relative to the repository.
 * https://github.com/rpm-software-management/createrepo_c, "Repository metadata"
 */
export function parseRepomd(repomd: string): readonly Omit<BundleFile, 'urls'>[] {
  const entries = [...repomd.matchAll(/<data type="([^"]+)">(.*?)<\/data>/gs)];
  return entries.flatMap(([, type = '', body = '']) => {
    const [, path] = /<location [^>]*href="([^"]+)"/.exec(body) ?? [];
    const [, sha256] = /<checksum type="sha256">([0-9a-f]{64})</.exec(body) ?? [];
    return path === undefined || type.endsWith('_db') ? [] : [{ path, sha256 }];
  });
}
