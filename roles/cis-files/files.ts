// The files whose mode and owner the CIS Kubernetes Benchmark restricts. The role and the report share this list.

import { staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { adminConf, caFile, kubeletConf, kubeletConfig } from '../../kube/paths.ts';
import { type AnyResource, attributes, lines, type Probe, type Script, sh } from '../../lib/index.ts';
import { groupBy, named } from '../../lib/internal.ts';

interface FileSet {
  /** Shell words for the paths, and optionally find(1) tests that select entries below them. */
  readonly paths: Script;
  readonly below?: readonly string[];
  /** The permission bits that the files may have. Default: any. */
  readonly mode?: number;
  /** Whether the files must belong to root:root. Default: true. */
  readonly ownedByRoot?: false;
}

const privateFile = (...paths: readonly string[]): FileSet => ({ paths: sh`${paths}`, mode: 0o600 });
const pki = sh`/etc/kubernetes/pki`;

const sets = {
  apiServerManifest: privateFile(staticPodManifestPath('kube-apiserver')),
  controllerManagerManifest: privateFile(staticPodManifestPath('kube-controller-manager')),
  schedulerManifest: privateFile(staticPodManifestPath('kube-scheduler')),
  etcdManifest: privateFile(staticPodManifestPath('etcd')),
  etcdData: { paths: sh`"$(flag_of "$(pid_of etcd)" data-dir)"`, mode: 0o700, ownedByRoot: false },
  adminKubeconfig: privateFile(adminConf, '/etc/kubernetes/super-admin.conf'),
  schedulerKubeconfig: privateFile('/etc/kubernetes/scheduler.conf'),
  controllerManagerKubeconfig: privateFile('/etc/kubernetes/controller-manager.conf'),
  pki: { paths: pki, below: [] },
  pkiCertificates: { paths: pki, below: ['-name', '*.crt'], mode: 0o644 },
  pkiKeys: { paths: pki, below: ['-name', '*.key'], mode: 0o600 },
  // Other drop-ins belong to whoever wrote them, who may keep them at another mode.
  kubeletUnit: {
    paths: sh`$(systemctl show --value -p FragmentPath -p DropInPaths kubelet.service 2>/dev/null | tr ' ' '\n' |
  grep -e '/kubelet\.service$' -e '/10-kubeadm\.conf$')`,
    mode: 0o600,
  },
  kubeletKubeconfig: { paths: sh`${kubeletConf} "$(flag_of "$kubelet" kubeconfig)"`, mode: 0o600 },
  kubeletConfig: { paths: sh`${kubeletConfig} "$(flag_of "$kubelet" config)"`, mode: 0o600 },
  kubeletCa: { paths: sh`${caFile}`, mode: 0o644 },
} satisfies Record<string, FileSet>;

export type FileSetName = keyof typeof sets;
export const fileSets: Readonly<Record<FileSetName, FileSet>> = sets;

export interface ListedFile {
  readonly path: string;
  readonly mode: number;
  /** As in `root:root`. */
  readonly owner: string;
}

/** The existing files by the name of their set. A set of which any file could not be read has no entry. */
export type FileListing = ReadonlyMap<string, readonly ListedFile[]>;

/** Returns the permission bits of a file that `allowed` does not include. */
export const excessBits = ({ mode }: ListedFile, allowed: number): number => mode & 0o777 & ~allowed;

const listSet = ([name, { paths, below }]: readonly [string, FileSet]): Script => sh`echo set ${name}
for path in ${paths}; do
  [ ! -e "$path" ] || ${
    below === undefined
      ? sh`stat -L -c "$format" -- "$path"`
      : sh`find -L "$path" ! -type l ${below} -exec stat -L -c "$format" -- {} +`
  } || echo unreadable
done`;

export const fileListingProbe = (): Probe<FileListing> => ({
  script: named(
    'cis-files',
    sh`${defineProcessLookup}
kubelet=$(pid_of kubelet)
format='file %a %U:%G %n'
${lines(...Object.entries(fileSets).map(listSet))}`,
  ),
  parse: (out) => parseFileListing(out.toString('utf8')),
});

function parseFileListing(text: string): FileListing {
  const sections = text.split(/^set /m).slice(1);
  const entries = sections.flatMap((section) => {
    const [name = '', ...rows] = section.trimEnd().split('\n');
    const files = [...new Set(rows)].map(parseFile);
    return files.every((file) => file !== undefined) ? [[name, files] as const] : [];
  });
  return new Map(entries);
}

function parseFile(row: string): ListedFile | undefined {
  const [, mode, owner = '', path = ''] = /^file ([0-7]{1,4}) ([^/]+) (\/.*)$/.exec(row) ?? [];
  return mode === undefined ? undefined : { path, mode: Number.parseInt(mode, 8), owner };
}

/**
 * Defines two shell functions. `pid_of NAME` prints the oldest process of that program in the host's network namespace,
 * which leaves out the etcd or API server of a workload. `flag_of PID NAME` prints the value of a flag.
 */
export const defineProcessLookup: Script = sh`command -v pgrep >/dev/null || { echo 'pgrep is not installed' >&2; exit 1; }
pid_of() { pgrep -o --ns $$ --nslist net -f "^([^ ]*/)?$1( |\$)"; }
flag_of() {
  [ -z "$1" ] || tr '\000' '\n' <"/proc/$1/cmdline" | sed -n -e "s/^--*$2=//p" -e "/^--*$2\$/{n;p;}" | tail -n 1
}`;

/** Returns one resource for each file that violates the rule of any set that it is in. */
export function listCorrections(listing: FileListing): readonly AnyResource[] {
  const violations = Object.entries(fileSets).flatMap(([name, { mode = 0o777, ownedByRoot = true }]) =>
    (listing.get(name) ?? [])
      .map((file) => ({
        path: file.path,
        excess: excessBits(file, mode),
        needsOwner: ownedByRoot && file.owner !== 'root:root',
      }))
      .filter(({ excess, needsOwner }) => excess !== 0 || needsOwner),
  );
  return [...groupBy(violations, ({ path }) => path)].map(([path, found]) => {
    const clearMode = found.reduce((bits, { excess }) => bits | excess, 0);
    return attributes(path, {
      ...(clearMode !== 0 && { clearMode }),
      ...(found.some(({ needsOwner }) => needsOwner) && { owner: 'root', group: 'root' }),
      ifExists: true,
    });
  });
}
