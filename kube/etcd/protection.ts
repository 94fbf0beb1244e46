// Keeps a stacked member that has lost its data from starting a new cluster.
//
// `kubeadm init` and `kubeadm upgrade` write a manifest whose initial cluster is the member alone. Without a write-ahead
// log, etcd bootstraps that cluster, unless its state is `existing`. With one, it ignores both flags: see
// bootstrapCluster in etcd's server/etcdserver/bootstrap.go. The unit of external etcd has the same setting.

import { type Script, sh } from '../../lib/index.ts';
import { etcdManifest } from '../paths.ts';

export const protectionFlag = '--initial-cluster-state=existing';

/** etcd does not start if it has both a flag and its variable, so an operator's variable stands for the flag. */
export const protectionVariable = 'ETCD_INITIAL_CLUSTER_STATE';

const settings = [protectionFlag, protectionVariable];

export const isProtectedManifest = (text: string): boolean => settings.some((setting) => text.includes(setting));

export const hasProtection = (manifest: string): Script => sh`grep -qsE -e ${settings.join('|')} ${manifest}`;

/** Exits 0 if this host has a stacked member that would start a new cluster. */
export const isUnprotected: Script = sh`{ [ -s ${etcdManifest} ] && ! ${hasProtection(etcdManifest)}; }`;

/** Sets a flag, given as `--name=value`, in a manifest of etcd. */
export function setEtcdFlag(manifest: string, flag: string): Script {
  const [name] = flag.split('=');
  const remove = `/^ *- ["']?${name}=/d`;
  const insert = String.raw`s|^( *- )["']?--data-dir=.*|&\n\1${flag}|`;
  const edited = '/etc/kubernetes/etcd.yaml.edited';
  return sh`(umask 077; sed -E -e ${remove} -e ${insert} ${manifest} >${edited} && mv -f ${edited} ${manifest})`;
}

/** Adds the protection to a manifest, or exits. */
export const addProtection = (manifest: string): Script =>
  sh`${hasProtection(manifest)} || ${setEtcdFlag(manifest, protectionFlag)} || exit 1`;
