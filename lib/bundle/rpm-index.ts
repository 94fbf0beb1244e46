/** A metadata file, with its path relative to the repository. */
export interface MetadataFile {
  readonly path: string;
  /** Undefined if repomd.xml has no SHA-256 checksum for it. */
  readonly sha256: string | undefined;
}

/**
 * Returns the files in repomd.xml that dnf may fetch, which is all except yum's databases.
 * https://github.com/rpm-software-management/createrepo_c, "Repository metadata"
 */
export function parseRepomd(repomd: string): readonly MetadataFile[] {
  const entries = [...repomd.matchAll(/<data type="([^"]+)">(.*?)<\/data>/gs)];
  return entries.flatMap(([, type = '', body = '']) => {
    const [, path] = /<location [^>]*href="([^"]+)"/.exec(body) ?? [];
    const [, sha256] = /<checksum type="sha256">([0-9a-f]{64})</.exec(body) ?? [];
    return path === undefined || type.endsWith('_db') ? [] : [{ path, sha256 }];
  });
}
