import { badInput } from '../lib/index.ts';
import { minorOf } from '../releases/index.ts';
import { getBundleUrl, resolveMirror } from './artifacts/mirrors.ts';
import type { ClusterVars } from './schema/index.ts';

/** The signed package repository of one Kubernetes minor version, in both packagings. */
export interface PackageRepositories {
  /** a flat repository: suite `/`, no components */
  readonly deb: {
    readonly uri: string;
    readonly suite: string;
    readonly components: string[];
    readonly key: Key;
  };
  readonly rpm: { readonly baseurl: string; readonly key: Key };
}

interface Key {
  readonly url: string;
}

/** The packages' repositories: layout of https://kubernetes.io/blog/2023/08/15/pkgs-k8s-io-introduction/ */
export function packageRepositories(
  vars: Pick<ClusterVars, 'versions' | 'mirror' | 'kubernetesKeyUrl'>,
): PackageRepositories {
  const base = `${resolveMirror(vars).kubernetesPackages}/v${minorOf(vars.versions.kubernetes)}`;
  // A bundle has the key at the usual path, wherever it was fetched from.
  const keyUrl = getBundleUrl(vars) === undefined ? vars.kubernetesKeyUrl : undefined;
  return {
    deb: { uri: `${base}/deb/`, suite: '/', components: [], key: { url: keyUrl ?? `${base}/deb/Release.key` } },
    rpm: { baseurl: `${base}/rpm/`, key: { url: keyUrl ?? `${base}/rpm/repodata/repomd.xml.key` } },
  };
}

/** containerd's sandbox image; it must be kubeadm's, or both are pulled. @throws BadInput when its tag is not known */
export function pauseImage(vars: Pick<ClusterVars, 'versions' | 'mirror'>): string {
  const tag = vars.versions.pause;
  if (tag !== undefined) return `${resolveMirror(vars).imageRepository}/pause:${tag}`;
  throw badInput(`the pause image of Kubernetes ${vars.versions.kubernetes} is not known`, {
    fix: 'set versions.pause',
  });
}
