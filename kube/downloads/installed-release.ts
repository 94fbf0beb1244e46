// Finds out which release of a component a host has.

import { type HostHandle, type Probe, type Script, sh } from '../../lib/index.ts';
import { archiveReceipts, named, withQuery } from '../../lib/internal.ts';
import { calicoManifestPath } from '../calico/network.ts';
import { etcdBinary, memberMarker } from '../etcd/external/paths.ts';
import { kubeletConf, runcPath } from '../paths.ts';
import type { Artifact } from './sources.ts';

/** Something that konverge downloads, and whose version has a default. */
export interface Component {
  /** Its key in the var `versions`. */
  readonly key: Artifact | 'calico' | 'helm';
  /** Its names in `checksums`, without the version. */
  readonly releases: readonly [string, ...string[]];
  /** Prints the checksum of the installed download, and `modified` if the program is not from that download. */
  readonly printChecksum: Script;
  /** Prints a text that has the version, and the name of the release unless that is the first of `releases`. */
  readonly printVersion: Script;
}

const receiptOf = (name: string): string => `${archiveReceipts}/${name}`;
const fileChecksum = (path: string): Script => sh`[ ! -f ${path} ] || sha256sum <${path}`;

/** Prints the sha256 of the archive that konverge has installed under this name, or nothing. */
export const printInstalledArchive = (name: string): Script =>
  sh`sed -n 's/^archive //p' ${receiptOf(name)} 2>/dev/null`;

/** Like `archive`, it hashes the program only if its inode, size or ctime is not that in the receipt. */
const fromArchive = <Key extends Component['key']>(
  key: Key,
  program: string,
  argument = '--version',
  name: string = key,
): Component & { readonly key: Key } => ({
  key,
  releases: [key],
  printChecksum: sh`${printInstalledArchive(name)}
[ ! -f ${program} ] || grep -qsxF "$(stat -c 'stat %i %s %.9Z %n' ${program})" ${receiptOf(name)} ||
  grep -qsxF "$(sha256sum ${program})" ${receiptOf(name)} || echo modified`,
  printVersion: sh`timeout 10 ${program} ${argument}`,
});

/** By the name of the role that installs each. */
export const components = {
  runc: {
    key: 'runc',
    releases: ['runc'],
    printChecksum: fileChecksum(runcPath),
    printVersion: sh`timeout 10 ${runcPath} --version`,
  },
  containerd: fromArchive('containerd', '/usr/local/bin/containerd'),
  crictl: fromArchive('crictl', '/usr/local/bin/crictl'),
  nerdctl: fromArchive('nerdctl', '/usr/local/bin/nerdctl'),
  buildkit: fromArchive('buildkit', '/usr/local/bin/buildkitd'),
  // The package kubernetes-cni and network plugins overwrite these programs, so a modified one is drift.
  'cni-plugins': {
    key: 'cniPlugins',
    releases: ['cni-plugins'],
    printChecksum: printInstalledArchive('cni-plugins'),
    printVersion: sh`plugin=$(grep '^[0-9a-f]*  /' ${receiptOf('cni-plugins')} | sha256sum -c | sed -n 's/: OK$//p' | head -n 1)
timeout 10 "$plugin" --version 2>&1`,
  },
  etcd: fromArchive('etcd', etcdBinary),
  'etcd-client': fromArchive('etcd', '/usr/local/bin/etcdctl', 'version', 'etcdctl'),
  helm: fromArchive('helm', '/usr/local/bin/helm', 'version'),
  calico: {
    key: 'calico',
    releases: ['calico', 'calico-typha'],
    printChecksum: fileChecksum(calicoManifestPath),
    printVersion: sh`sed -n 's|^[ -]*image: .*/node:v||p' ${calicoManifestPath}
if grep -q '^  name: calico-typha$' ${calicoManifestPath}; then echo calico-typha; fi`,
  },
} as const satisfies Readonly<Record<string, Component>>;

export type ComponentName = keyof typeof components;

export const isComponentName = (role: string): role is ComponentName => Object.hasOwn(components, role);

export interface Installation {
  /** The checksum of the download that was installed last. */
  readonly sha256: string | undefined;
  /** The program is not from that download: somebody has replaced it, or has installed it without konverge. */
  readonly isModified: boolean;
  /** Whether the host is a node or an etcd member. */
  readonly isInCluster: boolean;
}

const textProbe = (name: string, script: Script): Probe<string> =>
  withQuery(
    { kind: 'fixed', output: '' },
    { script: named(name, script), parse: (out: Buffer) => out.toString('utf8') },
  );

/** Returns undefined if the host does not have the component. An offline run gets an installation without a release. */
export async function readInstallation({ read }: HostHandle, component: Component): Promise<Installation | undefined> {
  const script = sh`${component.printChecksum}
[ -e ${kubeletConf} ] || [ -e ${memberMarker} ] || echo standalone`;
  const text = await read({ ...textProbe('installed-release', script), assumed: 'offline' });
  const sha256 = /^[0-9a-f]{64}/.exec(text)?.[0];
  const isModified = text.includes('modified');
  if (sha256 === undefined && !isModified && text !== 'offline') return undefined;
  return { sha256, isModified, isInCluster: !text.includes('standalone') };
}

/** Asks the program for its version. Returns undefined if it cannot run. */
export async function askVersion(
  { read }: HostHandle,
  { printVersion, releases }: Component,
): Promise<{ readonly name: string; readonly version: string } | undefined> {
  const script = sh`text=$({ ${printVersion}; } 2>/dev/null) || exit 0
printf '%s\n' "$text"`;
  const lines = (await read(textProbe('installed-version', script))).split('\n');
  // Later lines, and words such as go1.25.3, have the versions of other things.
  const version = /(?:^|[\s"])v?(\d+\.\d+\.\d+)/.exec(lines[0] ?? '')?.[1];
  const name = releases.find((release) => lines.includes(release)) ?? releases[0];
  return version === undefined ? undefined : { name, version };
}
