/** A file to download. */
export interface Source {
  /** The URLs to try, in order. */
  readonly urls: readonly string[];
  /** The hex checksum of the file. */
  readonly sha256: string;
}

/** The OpenPGP key that signs a repository, armored or binary. */
export type RepositoryKey =
  | {
      /** The host downloads the key from this URL. */
      readonly url: string;
      /** The hex checksum of the file at `url`. Without it, the key is trusted on first use, which needs HTTPS. */
      readonly sha256?: string | undefined;
      /** Has an extended copy if the key at `url` expires. It is used only if its fingerprint is the same. */
      readonly fallbackUrl?: string | undefined;
      /** More URLs like `fallbackUrl`, which need not exist yet. They are requested only if the key expires soon. */
      readonly extraFallbackUrls?: readonly string[] | undefined;
    }
  | { readonly text: string };

/** An apt repository. See sources.list(5). */
export interface AptRepository {
  readonly uri: string;
  /** A release (`bookworm`), or a directory ending in `/` for a flat repository. */
  readonly suite: string;
  /** Components such as `main`. Omit them for a flat repository. */
  readonly components?: readonly string[];
  readonly key: RepositoryKey;
}

/** A dnf repository. See the repository options in dnf.conf(5). */
export interface DnfRepository {
  readonly baseurl: string;
  /** Bypasses the proxy of dnf.conf. Default: false. */
  readonly direct?: boolean | undefined;
  readonly key: RepositoryKey;
  /** Packages to exclude from this repository. */
  readonly exclude?: readonly string[];
  /** Also verifies the signature of repomd.xml. Default: false. */
  readonly repoGpgcheck?: boolean;
}

/** The definition of a repository for each package manager. */
export interface PackageRepoOptions {
  readonly deb?: AptRepository;
  readonly rpm?: DnfRepository;
}

/** The artifacts that a resource downloads. An air-gapped bundle contains all of them; see docs/operations/air-gapped.md. */
export interface Needs {
  readonly files?: readonly Source[];
  readonly packages?: readonly NeededPackage[];
  /** The repository for packages that the distribution does not provide. */
  readonly repository?: PackageRepoOptions;
  /** Lists the images. Some names can only be read from a downloaded manifest or binary. */
  readonly images?: (artifacts: FetchedArtifacts) => Promise<readonly string[]>;
  /** Kubernetes objects whose images are needed. */
  readonly workloads?: readonly NeededWorkload[];
}

/** A source of Kubernetes objects. A `sha256` names a pinned download, and a folder is on the controller. */
export type NeededWorkload =
  | {
      readonly chart: { readonly sha256: string } | { readonly folder: string };
      readonly release: string;
      readonly namespace: string;
      /** May contain secrets. */
      readonly values: unknown;
      /** APIs that the chart needs, and that no earlier workload installs. */
      readonly apiVersions?: readonly string[] | undefined;
    }
  | { readonly manifest: { readonly sha256: string } | { readonly text: string } }
  | { readonly kustomization: string };

export interface NeededPackage {
  readonly name: string;
  /** The pinned version, or undefined for the latest. */
  readonly version: string | undefined;
}

/** Gives access to the needed files and packages that are already downloaded. */
export interface FetchedArtifacts {
  /** Returns the text of the file with this sha256. */
  readonly text: (sha256: string) => Promise<string>;
  /** Runs a binary from a needed package directly and returns its output. */
  readonly output: (program: string, args: readonly string[], stdin: string) => Promise<string>;
}
