/** A file that belongs to a repository, below its folder. */
export interface ListedFile {
  readonly path: string;
  /** undefined = nobody has told it, or another kind of sum */
  readonly sha256: string | undefined;
}

/**
 * The lists that dnf may fetch of a repository, from the text of its repomd.xml: all but the databases of yum.
 * https://github.com/rpm-software-management/createrepo_c, "Repository metadata"
 */
export function parseRepomd(repomd: string): readonly ListedFile[] {
  const lists = [...repomd.matchAll(/<data type="([^"]+)">(.*?)<\/data>/gs)];
  return lists.flatMap(([, type = '', about = '']) => {
    const [, path] = /<location [^>]*href="([^"]+)"/.exec(about) ?? [];
    const [, sha256] = /<checksum type="sha256">([0-9a-f]{64})</.exec(about) ?? [];
    return path === undefined || type.endsWith('_db') ? [] : [{ path, sha256 }];
  });
}
