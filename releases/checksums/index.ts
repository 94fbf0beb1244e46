import type { Checksum, Sums } from '../types.ts';
import { buildkit } from './buildkit.ts';
import { calico } from './calico.ts';
import { calicoTypha } from './calico-typha.ts';
import { cniPlugins } from './cni-plugins.ts';
import { containerd } from './containerd.ts';
import { crictl } from './crictl.ts';
import { etcd } from './etcd.ts';
import { nerdctl } from './nerdctl.ts';
import { runc } from './runc.ts';

export const sums: Readonly<Record<string, Sums>> = {
  buildkit,
  calico,
  'calico-typha': calicoTypha,
  'cni-plugins': cniPlugins,
  containerd,
  crictl,
  etcd,
  nerdctl,
  runc,
};

/** Returns the built-in checksum for a key such as `containerd-1.6.33`, or undefined if there is none. */
export function knownChecksum(key: string): Checksum | undefined {
  const [, name = '', version = ''] = /^([a-z-]+)-(\d.*)$/.exec(key) ?? [];
  const known = Object.hasOwn(sums, name) ? sums[name] : undefined;
  return known !== undefined && Object.hasOwn(known, version) ? known[version] : undefined;
}
