// Where the files of a component are on a node. Each set of files has its own directory, named after its contents. A
// changed file therefore changes the manifest or a flag, and restoring that also restores the files.

import { hash, scryptSync } from 'node:crypto';
import { posix } from 'node:path';
import { z } from 'zod';
import {
  type AnyResource,
  directory,
  fields,
  file,
  isSecret,
  reveal,
  type Script,
  type Secret,
  sh,
  symlink,
} from '../../lib/index.ts';
import { memoize, rootDirectory, rootFile } from '../../lib/internal.ts';

/** The program of each component that can have files, by its name in the vars. */
export const fileComponents = {
  apiServer: 'kube-apiserver',
  controllerManager: 'kube-controller-manager',
  scheduler: 'kube-scheduler',
  etcd: 'etcd',
  kubelet: 'kubelet',
} as const;

export type FileComponent = keyof typeof fileComponents;
export type FileContent = string | Secret<string>;
/** The contents of a component's files, by file name. */
export type FileContents = Readonly<Record<string, FileContent>>;
export type ComponentFiles = Readonly<Partial<Record<FileComponent, FileContents>>>;

export const fileComponent = z.enum(['apiServer', 'controllerManager', 'scheduler', 'etcd', 'kubelet']);
export const componentFileName = fields.pattern(/^\w[\w.-]{0,99}$/, 'is not a plain file name', 'policy.yaml');
export const fileContent = z
  .custom<FileContent>((value) => typeof (isSecret(value) ? reveal(value) : value) === 'string', {
    error: 'must be a string',
    params: { fix: 'write !file PATH, or the text as a block that starts with |' },
  })
  .meta({ type: 'string' });

export const componentFilesRoot = '/etc/kubernetes/files';
/** kubeadm cannot add a volume to etcd, but it mounts the parent of this directory. */
export const etcdFilesRoot = '/etc/kubernetes/pki/etcd/files';

/** Every node can read a directory's name in kubeadm-config, so a secret's hash must be too slow for guessing. */
const hashSecret = memoize((text: string) => scryptSync(text, 'konverge component file', 32).toString('hex'));

function hashFiles(files: FileContents): string {
  const entries = Object.entries(files)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, content]) => [name, isSecret<string>(content) ? [hashSecret(reveal(content))] : content]);
  return hash('sha256', JSON.stringify(entries)).slice(0, 12);
}

/** Returns the directory on the host that holds exactly these files. */
export const filesDirectory = (component: FileComponent, files: FileContents): string =>
  `${component === 'etcd' ? etcdFilesRoot : componentFilesRoot}/${fileComponents[component]}-${hashFiles(files)}`;

/** The components that see their files at a fixed path, through a volume. */
export type MountingComponent = Exclude<FileComponent, 'etcd' | 'kubelet'>;

export const mountsFiles = (component: FileComponent): component is MountingComponent =>
  component !== 'etcd' && component !== 'kubelet';

/** Returns the directory in which the pod sees its files. On the host it is a link to the directory in use. */
export const filesMountPath = (component: MountingComponent): string =>
  `${componentFilesRoot}/${fileComponents[component]}`;

/** Returns the path at which the component opens one of its `files`. */
export const componentFilePath = (component: FileComponent, name: string, files: FileContents): string =>
  `${mountsFiles(component) ? filesMountPath(component) : filesDirectory(component, files)}/${name}`;

export const filesVolumeName = 'konverge-files';

/** Returns the volume of a component's files, or nothing if it has none. */
export function listFileVolumes(component: MountingComponent, { [component]: files }: ComponentFiles = {}) {
  if (files === undefined) return [];
  const paths = { hostPath: filesDirectory(component, files), mountPath: filesMountPath(component) };
  return [{ name: filesVolumeName, ...paths, readOnly: true, pathType: 'Directory' } as const];
}

/** The files of one component, and their directory on the host. */
export interface FileSet {
  readonly component: FileComponent;
  readonly directory: string;
  readonly files: FileContents;
}

/** Lists the file sets of these components. */
export const listFileSets = (all: ComponentFiles | undefined, components = fileComponent.options): readonly FileSet[] =>
  components.flatMap((component) => {
    const files = all?.[component];
    return files === undefined ? [] : { component, directory: filesDirectory(component, files), files };
  });

/** Writes the files for root only. This affects no component until its manifest or flags name the directory. */
export const fileSetResources = ({ directory: path, files }: FileSet): readonly AnyResource[] => [
  directory(path, { ...rootDirectory, mode: 0o700 }),
  ...Object.entries(files).map(([name, content]) => file(`${path}/${name}`, { ...rootFile, content, mode: 0o600 })),
];

/** Makes the paths in a pod's flags valid on the host too, for backups, scanners and the operator. */
export const fileSetLink = ({ component, directory: path }: FileSet): readonly AnyResource[] =>
  mountsFiles(component) ? [symlink(filesMountPath(component), posix.basename(path))] : [];

const directoryPattern = new RegExp(`(?:${componentFilesRoot}|${etcdFilesRoot})/([a-z-]+)-[0-9a-f]{12}\\b`, 'g');

/** Lists the directories of file sets that a text names, such as a manifest or kubeadm's configuration. */
export function findFileDirectories(text: string): readonly Omit<FileSet, 'files'>[] {
  const programs = new Map([...text.matchAll(directoryPattern)].map(([path, program]) => [path, program]));
  return [...programs].flatMap(([path, program]) =>
    fileComponent.options.flatMap((component) =>
      fileComponents[component] === program ? { component, directory: path } : [],
    ),
  );
}

/** Prints the directories and links of the control-plane components' files. It starts no process. */
export const printControlPlaneFiles: Script = sh`for path in ${componentFilesRoot}/kube-* ${etcdFilesRoot}/etcd-*; do
  [ ! -e "$path" ] && [ ! -h "$path" ] || echo "$path"
done`;

/** Prints the directories of the kubelet's files. It starts no process. */
export const printKubeletFiles: Script = sh`for path in ${componentFilesRoot}/kubelet-*; do [ ! -d "$path" ] || echo "$path"; done`;
