import { posix } from 'node:path';
import { type AnyResource, directory, file, type Script, sh, symlink } from '../../lib/index.ts';
import {
  type ComponentFiles,
  componentFilesRoot,
  etcdFilesRoot,
  type FileComponent,
  type FileContents,
  fileComponent,
  fileComponents,
  filesDirectory,
  filesMountPath,
  mountsFiles,
} from './component-files.ts';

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
  directory(path, { mode: 0o700 }),
  ...Object.entries(files).map(([name, content]) => file(`${path}/${name}`, { content, mode: 0o600 })),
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
