// Asks the kubeadm of a host which files it would write for a kubelet without any vars.

import { z } from 'zod';
import { type AnyResource, type Context, sh } from '../../lib/index.ts';
import { lessGarbageCollection } from '../api/kubectl.ts';
import { kubeadmOutputProbe } from '../kubeadm/cached-output.ts';
import { apiVersion, listNodeAddresses, type Machine } from '../kubeadm/config.ts';
import { clusterShape } from '../kubeadm/settings.ts';
import { criSocket, pkiDir } from '../paths.ts';
import { withFlags } from './files.ts';
import { systemdResolvConf } from './resolver.ts';

const { version, podSubnet, serviceSubnet, dnsDomain, imageRepository } = clusterShape;

/** The settings of a cluster from which kubeadm derives those of a kubelet. */
export const kubeletCluster = z.strictObject({ version, podSubnet, serviceSubnet, dnsDomain, imageRepository });

export type KubeletCluster = z.output<typeof kubeletCluster>;

export interface KubeletDefaults {
  readonly text: string;
  readonly flags: string;
  /** instance-config.yaml, which exists from Kubernetes 1.34. */
  readonly instance: string;
  readonly cached: AnyResource | false;
}

/** A worker has ca.crt without its key. kubeadm would take that for an external CA, and demand a control plane's certificates. */
const certificatesDir = '/run/konverge-no-certificates';

function buildConfig(
  machine: Machine,
  { version: release, imageRepository: images, ...networking }: KubeletCluster,
): string {
  const documents = [
    {
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: machine.address },
      nodeRegistration: { name: machine.name, criSocket },
    },
    {
      kind: 'ClusterConfiguration',
      kubernetesVersion: `v${release}`,
      imageRepository: images,
      networking,
      certificatesDir,
    },
  ];
  return documents
    .map((fields) => JSON.stringify({ apiVersion: apiVersion({ version: release }), ...fields }))
    .join('\n---\n');
}

/** These decide on the flag hostname-override and on resolvConf. */
const hostFacts = sh`read -r name </proc/sys/kernel/hostname; printf '%s ' "$name"
[ ! -e ${systemdResolvConf} ] || systemctl is-active systemd-resolved`;

/** Needs neither the kubelet nor the API. Returns undefined if kubeadm is not installed, or, with a note, if it fails. */
export async function readKubeletDefaults(
  { host, read, note }: Context,
  cluster: KubeletCluster,
): Promise<KubeletDefaults | undefined> {
  const script = sh`d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
printf %s ${buildConfig(host, cluster)} >"$d/input"
${lessGarbageCollection} KUBEADM_INIT_DRYRUN_DIR="$d" kubeadm init phase kubelet-start --dry-run --config "$d/input" >/dev/null || exit 1
for name in config.yaml kubeadm-flags.env instance-config.yaml; do find "$d" -name "$name" -exec cat {} +; echo ---; done`;
  const output = await read(kubeadmOutputProbe('kubelet-defaults', script, hostFacts));
  if (output.error !== '') note(`the kubelet's settings were not compared with kubeadm's: ${output.error}`);
  const [text = '', flags = '', instance = ''] = output.text.replaceAll(certificatesDir, pkiDir).split('---\n');
  if (text === '') return undefined;
  const nodeIp = listNodeAddresses(host, cluster).join(',');
  return { text, flags: withFlags(flags, { 'node-ip': nodeIp }), instance, cached: output.cached };
}
