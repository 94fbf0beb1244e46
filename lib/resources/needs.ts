/** A file that somebody has. */
export interface Source {
  /** tried in order */
  readonly urls: readonly string[];
  /** hex */
  readonly sha256: string;
}

/** The OpenPGP key a repository is signed with, armored or binary. */
export type RepositoryKey =
  | {
      /** fetched by the host */
      readonly url: string;
      /** hex, of the file at `url`; without it the key is trusted as first seen */
      readonly sha256?: string | undefined;
    }
  | { readonly text: string };

/** sources.list(5) */
export interface AptRepository {
  readonly uri: string;
  /** a release (`bookworm`), or a folder ending in `/` for a flat repository */
  readonly suite: string;
  /** `main` …; none for a flat repository */
  readonly components?: readonly string[];
  readonly key: RepositoryKey;
}

/** dnf.conf(5), repository options */
export interface DnfRepository {
  readonly baseurl: string;
  readonly key: RepositoryKey;
  /** packages that this repository never offers */
  readonly exclude?: readonly string[];
  /** repomd.xml itself is signed too; default false */
  readonly repoGpgcheck?: boolean;
}

/** A repository as each package manager knows it. */
export interface PackageRepoOptions {
  readonly deb?: AptRepository;
  readonly rpm?: DnfRepository;
}

/**
 * What a resource takes from beyond its host. All of it together is what a site without internet must have: docs/bundle.md.
 */
export interface Needs {
  readonly files?: readonly Source[];
  readonly packages?: readonly NeededPackage[];
  /** where packages come from that the distribution lacks */
  readonly repository?: PackageRepoOptions;
  /** Some are only known to a program or a manifest that is needed itself. */
  readonly images?: (from: FetchedArtifacts) => Promise<readonly string[]>;
}

export interface NeededPackage {
  readonly name: string;
  /** undefined = the newest */
  readonly version: string | undefined;
}

/** Needed files and packages that are at hand already. */
export interface FetchedArtifacts {
  /** The text of the needed file with this sha256. */
  readonly text: (sha256: string) => Promise<string>;
  /** What the program of a needed package prints; it is called as it is. */
  readonly output: (program: string, args: readonly string[], stdin: string) => Promise<string>;
}
