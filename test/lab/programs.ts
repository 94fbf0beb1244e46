import { readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The release binaries in KONVERGE_LAB_PROGRAMS, which the mirror serves in place of its own builds and stubs. */

/** The files of a release. A name that ends with a slash is a directory, and stands for all files in it. */
type Form = readonly string[];

const calicoManifests = ['calico.yaml', 'calico-typha.yaml'];
const calicoArchives = ['node.tar', 'cni.tar', 'typha.tar', 'kube-controllers.tar'];
const calicoPrograms = [
  ['calico-node', 'mountns', 'bird', 'bird6', 'birdcl', 'birdcl6', 'start_runit'],
  ['etc/rc.local', 'etc/calico/', 'etc/service/'],
  ['calico', 'install', 'calico-typha', 'kube-controllers', 'check-status', 'wrapper'],
].flat();

/** What the folder must have in each NAME/VERSION. If there are several forms, the first complete one is used. */
const formsByName: ReadonlyMap<string, readonly Form[]> = new Map([
  [
    'kubernetes',
    [['kubeadm', 'kubectl', 'kubelet', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy']],
  ],
  ['etcd', [['etcd', 'etcdctl', 'etcdutl']]],
  ['containerd', [['containerd', 'containerd-shim-runc-v2', 'ctr']]],
  ['runc', [['runc']]],
  ['crictl', [['crictl']]],
  ['nerdctl', [['nerdctl']]],
  ['buildkit', [['buildkitd', 'buildctl']]],
  ['coredns', [['coredns']]],
  ['calico', [calicoArchives, calicoPrograms].map((files) => [...calicoManifests, ...files])],
  ['flannel', [['flanneld', 'flannel', 'kube-flannel.yml']]],
  ['metrics-server', [['metrics-server']]],
  ['dns-autoscaler', [['cluster-proportional-autoscaler']]],
]);

export interface Programs {
  readonly folder: string;
  readonly releases: readonly { readonly name: string; readonly version: string }[];
  /** Relative to `folder`. Other files in a release's directory are ignored. */
  readonly files: readonly string[];
}

export const byVersion = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

const badFolder = (problem: string): Error =>
  new Error(`KONVERGE_LAB_PROGRAMS: ${problem}. See "Release binaries" in test/lab/README.md`);

function requireDirectory(path: string): void {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw badFolder(`${path} is not a directory`);
}

function entriesOf(directory: string, expected: string): readonly string[] {
  requireDirectory(directory);
  const entries = readdirSync(directory).filter((entry) => !entry.startsWith('.'));
  if (entries.length === 0) throw badFolder(`${directory} is empty; expected ${expected}`);
  return entries.toSorted(byVersion);
}

/** Lists the files that an entry of a form stands for, relative to `directory`. Empty if it is missing. */
function filesOf(directory: string, entry: string): readonly string[] {
  const found = statSync(join(directory, entry.replace(/\/$/, '')), { throwIfNoEntry: false });
  if (!entry.endsWith('/')) return found?.isFile() ? [entry] : [];
  if (!found?.isDirectory()) return [];
  return readdirSync(join(directory, entry), { recursive: true, encoding: 'utf8' })
    .toSorted()
    .flatMap((file) => filesOf(directory, join(entry, file)));
}

/** Lists the files of the first form that is complete. @throws with what each form lacks */
function readRelease(directory: string, forms: readonly Form[]): readonly string[] {
  const missingOf = (form: Form): Form => form.filter((entry) => filesOf(directory, entry).length === 0);
  const complete = forms.find((form) => missingOf(form).length === 0);
  if (complete !== undefined) return complete.flatMap((entry) => filesOf(directory, entry));
  const lacks = new Set(forms.map((form) => missingOf(form).join(', ')));
  throw badFolder(`${directory} lacks ${[...lacks].join('; or else ')}`);
}

function readReleases(folder: string, name: string, forms: readonly Form[]) {
  return entriesOf(join(folder, name), 'a directory for each version').map((version) => {
    const directory = join(folder, name, version);
    if (!/^\d+\.\d+\.\d+$/.test(version)) throw badFolder(`${directory} is not named as a version, such as 1.2.3`);
    requireDirectory(directory);
    return { name, version, files: readRelease(directory, forms).map((file) => join(name, version, file)) };
  });
}

/** Lists the releases in a folder, oldest first for each name. @throws if its layout is wrong */
export function readPrograms(folder: string): Programs {
  const names = `one of ${[...formsByName.keys()].join(', ')}`;
  const releases = entriesOf(folder, names).flatMap((name) => {
    const forms = formsByName.get(name);
    if (forms === undefined) throw badFolder(`${join(folder, name)} is not ${names}`);
    return readReleases(folder, name, forms);
  });
  return { folder, releases, files: releases.flatMap(({ files }) => files) };
}

const selected = process.env['KONVERGE_LAB_PROGRAMS'] ?? '';
export const programs: Programs | undefined = selected === '' ? undefined : readPrograms(resolve(selected));

/** The versions of a program in the folder, oldest first. */
export const suppliedVersions = (program: string): readonly string[] =>
  (programs?.releases ?? []).filter(({ name }) => name === program).map(({ version }) => version);
