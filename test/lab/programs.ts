import { readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The release binaries in KONVERGE_LAB_PROGRAMS, which the mirror serves in place of its own builds and stubs. */

/** The files that the folder must have in each NAME/VERSION. */
const filesByName: ReadonlyMap<string, readonly string[]> = new Map([
  [
    'kubernetes',
    ['kubeadm', 'kubectl', 'kubelet', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy'],
  ],
  ['etcd', ['etcd', 'etcdctl', 'etcdutl']],
  ['crictl', ['crictl']],
  ['coredns', ['coredns']],
  ['flannel', ['flanneld', 'flannel', 'kube-flannel.yml']],
  ['metrics-server', ['metrics-server']],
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

function entriesOf(directory: string, expected: string): readonly string[] {
  if (!statSync(directory, { throwIfNoEntry: false })?.isDirectory())
    throw badFolder(`${directory} is not a directory`);
  const entries = readdirSync(directory).filter((entry) => !entry.startsWith('.'));
  if (entries.length === 0) throw badFolder(`${directory} is empty; expected ${expected}`);
  return entries.toSorted(byVersion);
}

function readReleases(folder: string, name: string, files: readonly string[]) {
  return entriesOf(join(folder, name), 'a directory for each version').map((version) => {
    const directory = join(folder, name, version);
    if (!/^\d+\.\d+\.\d+$/.test(version)) throw badFolder(`${directory} is not named as a version, such as 1.2.3`);
    const present = entriesOf(directory, files.join(', '));
    const missing = files.filter((file) => !present.includes(file));
    if (missing.length > 0) throw badFolder(`${directory} lacks ${missing.join(', ')}`);
    return { name, version, files: files.map((file) => join(name, version, file)) };
  });
}

/** Lists the releases in a folder, oldest first for each name. @throws if its layout is wrong */
export function readPrograms(folder: string): Programs {
  const names = `one of ${[...filesByName.keys()].join(', ')}`;
  const releases = entriesOf(folder, names).flatMap((name) => {
    const files = filesByName.get(name);
    if (files === undefined) throw badFolder(`${join(folder, name)} is not ${names}`);
    return readReleases(folder, name, files);
  });
  return { folder, releases, files: releases.flatMap(({ files }) => files) };
}

const selected = process.env['KONVERGE_LAB_PROGRAMS'] ?? '';
export const programs: Programs | undefined = selected === '' ? undefined : readPrograms(resolve(selected));

/** The versions of a program in the folder, oldest first. */
export const suppliedVersions = (program: string): readonly string[] =>
  (programs?.releases ?? []).filter(({ name }) => name === program).map(({ version }) => version);
