import { posix } from 'node:path';
import type { Problem } from '../../../../lib/index.ts';
import { at, error, note, type Path } from '../../../core/problems.ts';
import { matching } from '../../../core/rules.ts';
import type { ClusterVars } from '../../../vars.ts';
import type { FlagSet } from './flags.ts';

export type Volume = ClusterVars['kubeadm']['apiServerExtraVolumes'][number];

/** The volumes of one static pod. */
export interface Volumes {
  /** The var that adds volumes. */
  readonly path: Path;
  readonly extra: readonly Volume[];
  /** The volumes that kubeadm always adds. An extra volume with the same name replaces one. */
  readonly builtIn: readonly Volume[];
  /** The directories that kubeadm mounts read-only if the host has them. */
  readonly optional: readonly string[];
}

export const builtInVolume = (name: string, path: string, readOnly = true): Volume => ({
  name,
  hostPath: path,
  mountPath: path,
  readOnly,
});

const normalize = (path: string): string => posix.resolve('/', path);
const contains = (folder: string, path: string): boolean => `${path}/`.startsWith(`${normalize(folder)}/`);

/** Returns the volumes of the pod. kubeadm keeps the last volume of each name. */
const listMounts = ({ builtIn, extra }: Volumes): readonly Volume[] => [
  ...new Map([...builtIn, ...extra].map((volume) => [volume.name, volume])).values(),
];

const volumeName = matching(
  /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
  'a valid volume name',
  'use up to 63 lower-case letters, digits and -',
);

/** Checks that the kubelet accepts the pod with these volumes. It ignores an invalid static pod. */
export function checkVolumes(volumes: Volumes): readonly Problem[] {
  const { path, extra, builtIn } = volumes;
  const mounts = listMounts(volumes);
  return extra.flatMap((volume, index) => {
    const { name, mountPath } = volume;
    if (!mounts.includes(volume)) {
      return at(
        [...path, index, 'name'],
        note('has no effect: a later volume has the same name', 'give each its own name'),
      );
    }
    const replaced = builtIn.find((other) => other.name === name && normalize(mountPath) !== other.mountPath);
    const first = mounts.find((other) => other.mountPath === mountPath);
    return [
      ...at(
        [...path, index, 'name'],
        volumeName(name) ??
          (replaced && error(`would replace kubeadm's volume for ${replaced.mountPath}`, 'choose another name')),
      ),
      ...at(
        [...path, index, 'mountPath'],
        first !== volume && error(`${mountPath} is already mounted by the volume ${first?.name}`, 'remove this volume'),
      ),
    ];
  });
}

/** The flags that name a file which the component reads at startup. */
export const readsFile =
  /^(?!runtime-config$)(?:.*-(?:file|config|filepath-\w+|manifest|certificate-authority)|config)$/;

/** Checks that each file that a flag names is visible in the pod. */
export function checkFileFlags({ path, flags }: FlagSet, volumes: Volumes): readonly Problem[] {
  return Object.entries(flags).flatMap(([flag, file]) => {
    if (file === '' || file === '-') return [];
    if (flag === 'audit-log-path' || flag === 'wal-dir')
      return at([...path, flag], checkWrittenFile(flag, file, volumes));
    return readsFile.test(flag) ? at([...path, flag], checkReadFile(file, volumes)) : [];
  });
}

/** Returns the innermost volume that holds the file. */
const findMount = (file: string, volumes: Volumes): Volume | undefined =>
  [...volumes.optional.map((folder) => builtInVolume(folder, folder)), ...listMounts(volumes)]
    .filter(({ mountPath, pathType = '' }) =>
      pathType.startsWith('File') ? normalize(mountPath) === normalize(file) : contains(mountPath, normalize(file)),
    )
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length)[0];

function suggestVolume(file: string, { path, extra, builtIn }: Volumes, options = ''): string {
  if (!file.startsWith('/')) return 'write an absolute path';
  if (path.length === 0) return `use a path in ${builtIn.map(({ mountPath }) => mountPath).join(' or ')}`;
  const holder = extra.find(({ hostPath, mountPath }) => hostPath !== mountPath && contains(hostPath, normalize(file)));
  if (holder !== undefined) {
    return `write the path in the pod: ${posix.join(holder.mountPath, posix.relative(holder.hostPath, file))}`;
  }
  const folder = posix.dirname(file);
  return `add { name: NAME, hostPath: ${folder}, mountPath: ${folder}${options} } to ${path.join('.')}`;
}

function checkReadFile(file: string, volumes: Volumes): Problem | undefined {
  if (findMount(file, volumes) !== undefined) return undefined;
  const fix = `${suggestVolume(file, volumes)}, or supply the file from the project with componentFiles`;
  return error(`${file} is in no volume, so the component cannot read it`, fix);
}

function checkWrittenFile(flag: string, file: string, volumes: Volumes): Problem | undefined {
  const mount = findMount(file, volumes);
  if (mount === undefined) {
    if (file.startsWith('/dev/')) return undefined;
    // Losing the write-ahead log destroys an etcd member.
    const report = flag === 'wal-dir' ? error : note;
    return report(
      `${file} is in no volume, so it is lost when the pod restarts`,
      suggestVolume(file, volumes, ', readOnly: false'),
    );
  }
  if (!mount.readOnly) return undefined;
  const fix = volumes.extra.includes(mount) ? 'set readOnly: false on that volume' : 'use another directory';
  return error(`${file} is in the read-only volume ${mount.name}`, fix);
}
