import { z } from 'zod';
import {
  type AnyResource,
  fields,
  type KonvergeError,
  lines,
  type Probe,
  pkg,
  type Resource,
  refused,
  sh,
} from '../../lib/index.ts';
import {
  checkOfferedVersion,
  type Download,
  declareDownload,
  findMismatchedVersion,
  findPackage,
  stagedPackages,
} from '../../lib/internal.ts';

const key = z.strictObject({
  url: z.string().describe("URL of the repository's signing key, armored or binary"),
  sha256: fields.sha256.optional().describe('checksum of the key; without it, the key is trusted on first use'),
  fallbackUrl: z.string().optional().describe('URL of a copy with the same fingerprint, used if the key expires'),
  extraFallbackUrls: z.array(z.string()).optional().describe('more such URLs, which need not exist yet'),
});

const trustsMirror = z
  .boolean()
  .optional()
  .describe('accept a key over HTTP without sha256; set for `mirror` and bundles');

export const kubePackagesVars = z.strictObject({
  version: fields.version('1.29.6').describe('version of kubeadm, kubelet and kubectl'),
  deb: z
    .strictObject({
      uri: z.string(),
      suite: z.string(),
      components: z.array(z.string()).default([]),
      key,
      trustsMirror,
    })
    .describe('signed apt repository'),
  rpm: z
    .strictObject({
      baseurl: z.string(),
      key,
      trustsMirror,
      direct: z.boolean().optional().describe('bypass the proxy of dnf.conf'),
    })
    .describe('signed dnf repository'),
  upgrade: z.boolean().default(false).describe('allow changing the version on a node that has already joined'),
});

export type KubePackagesVars = z.output<typeof kubePackagesVars>;

/** The packages, with the arguments that make the program of each print its version. */
const programs = { kubeadm: ['version'], kubelet: ['--version'], kubectl: ['version', '--client'] };
const names = Object.keys(programs);
const packages = (version: string, allowDowngrade: boolean) => pkg(names, { version, hold: true, allowDowngrade });
const separator = '# in a cluster\n';

interface NodePackagesState {
  readonly packages: Parameters<ReturnType<typeof packages>['diff']>[0];
  /** Whether the kubelet has cluster credentials. */
  readonly joined: boolean;
}

/**
 * Installs kubeadm, kubelet and kubectl and holds them, so that an OS update cannot upgrade the node. For the same
 * reason, a joined node's version changes only if `upgrade` is set.
 */
export function nodePackages(vars: KubePackagesVars): Resource<NodePackagesState> {
  const { version, upgrade } = vars;
  const inner = packages(version, upgrade);
  const resource: Resource<NodePackagesState> = {
    ...inner,
    probe: {
      script: lines(
        inner.probe.script,
        sh`printf '\n%s' ${separator}; if [ -e /etc/kubernetes/kubelet.conf ]; then echo yes; fi`,
      ),
      parse(out) {
        const end = out.lastIndexOf(separator);
        const joined = out.toString('utf8', end + separator.length).trim() === 'yes';
        return { packages: inner.probe.parse(out.subarray(0, end)), joined };
      },
      notifies: (state, prior) => inner.probe.notifies?.(state.packages, prior) ?? true,
    },
    diff: (state, prior) => inner.diff(state.packages, prior),
    refuse: (state) =>
      (state.joined && !upgrade ? versionChangeError(state, version) : undefined) ?? inner.refuse?.(state.packages),
    apply: (host, state, prior) => inner.apply(host, state.packages, prior),
  };
  return { ...resource, ...declareDownload(describeDownload(resource.probe, vars)) };
}

/** Upstream has a repository for each minor version. A URL in another layout stays as it is. */
const toPreviousMinor = (url: string): string =>
  url.replace(/(?<=\/v1\.)\d+(?=\/(?:deb|rpm)\/?$)/, (minor) => String(Number(minor) - 1));

function describeDownload(probe: Probe<NodePackagesState>, { version, deb, rpm }: KubePackagesVars): Download {
  const listPending = ({ packages: state }: NodePackagesState): readonly string[] =>
    names.filter(
      (name) =>
        findPackage(state, name, false) === undefined || findMismatchedVersion(name, version, state) !== undefined,
    );
  return {
    title: `Kubernetes ${version}`,
    isPending: async (read) => listPending(await read(probe)).length > 0,
    async checkSource(read) {
      const state = await read(probe);
      const { manager } = state.packages;
      const pending = { manager, names: listPending(state), version };
      const previous = {
        deb: { ...deb, uri: toPreviousMinor(deb.uri) },
        rpm: { ...rpm, baseurl: toPreviousMinor(rpm.baseurl) },
      };
      return checkOfferedVersion(read, { deb, rpm }, pending, previous);
    },
    staged: () => stagedPackages(programs, version),
  };
}

/** Holds kubernetes-cni, whose update would replace the plugins of role cni-plugins. `cause` installs it. */
export function cniPackageHeld(cause: AnyResource): ReturnType<typeof pkg> {
  const name = 'kubernetes-cni';
  const held = pkg(name, { hold: true });
  return {
    kind: held.kind,
    id: name,
    traits: { installsPackages: true },
    probe: held.probe,
    diff(state, prior) {
      if (findPackage(state, name, false) !== undefined) return held.diff(state, prior);
      return prior.check === true && prior.changed(cause)
        ? [{ path: `hold ${name}`, dependsOn: 'the package kubelet, which installs it' }]
        : [];
    },
    apply: (host, state, prior) => held.apply(host, state, prior),
  };
}

function versionChangeError({ packages: installed }: NodePackagesState, version: string): KonvergeError | undefined {
  for (const name of names) {
    const current = findMismatchedVersion(name, version, installed);
    if (current === undefined) continue;
    return refused(`this cluster node has ${name} ${current}, but the vars specify ${version}`, {
      fix: 'run npx konverge upgrade with the same flags, or set versions.kubernetes back to the installed version',
    });
  }
  return undefined;
}
