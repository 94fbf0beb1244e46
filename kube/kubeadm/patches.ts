// kubeadm's patches, which carry the settings that its ClusterConfiguration has no field for, or that differ between hosts.
// See https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/control-plane-flags/#patches

import { lines, type Script, sh } from '../../lib/index.ts';
import { isAtLeast } from '../../lib/internal.ts';
import { protectionFlag, protectionVariable } from '../etcd/protection.ts';
import { fileComponents } from './component-files.ts';
import { onePerNodeAffinity, podComponents } from './pod-settings.ts';
import type { ClusterSettings } from './settings.ts';

/** The value for kubeadm's `--patches`. It is on tmpfs, and is rewritten before each kubeadm run that reads it. */
export const patchesDir = '/run/konverge-patches';

type Patch = readonly [fileName: string, content: unknown];

export type PodPatchSettings = Pick<ClusterSettings, 'pods'>;

type PatchSettings = Pick<ClusterSettings, 'version' | 'kubelet' | 'pods' | 'corednsResources' | 'corednsOnePerNode'>;

/** Earlier versions of kubeadm do not know the patch target `corednsdeployment`. */
export const patchesCoredns = (version: string): boolean => isAtLeast(version, '1.31');

const listPodPatches = ({ pods = {} }: PodPatchSettings): readonly Patch[] =>
  podComponents.flatMap((component): readonly Patch[] => {
    const { resources, env = {} } = pods[component] ?? {};
    const variables = Object.entries(env).map(([name, value]) => ({ name, value }));
    if (resources === undefined && variables.length === 0) return [];
    const name = fileComponents[component];
    const container = { name, resources, ...(variables.length > 0 && { env: variables }) };
    return [[`${name}+strategic.json`, { spec: { containers: [container] } }]];
  });

/** `init`, `join` and `upgrade` generate the kubelet's configuration from one cluster-wide document, and patch the host's copy. */
function listPatches(settings: PatchSettings): readonly Patch[] {
  const { version, kubelet, corednsResources: resources, corednsOnePerNode = false } = settings;
  const patches = [...listPodPatches(settings)];
  if (Object.keys(kubelet).length > 0) patches.push(['kubeletconfiguration+merge.json', kubelet]);
  if ((resources !== undefined || corednsOnePerNode) && patchesCoredns(version)) {
    const containers = [{ name: 'coredns', resources }];
    const spec = { containers, ...(corednsOnePerNode && { affinity: onePerNodeAffinity(true) }) };
    patches.push(['corednsdeployment+strategic.json', { spec: { template: { spec } } }]);
  }
  return patches;
}

const writeFiles = (directory: string, patches: readonly Patch[]): readonly Script[] =>
  patches.map(([name, content]) => sh`printf %s ${JSON.stringify(content)} >${`${directory}/${name}`} || exit 1`);

/** Returns the field `patches` for `kubeadm init` and `kubeadm join`. Their script must run `writePatches`. */
export const patchesField = (settings: PatchSettings): { readonly directory: string } | undefined =>
  listPatches(settings).length === 0 ? undefined : { directory: patchesDir };

/** Replaces the contents of `patchesDir` with the patches of this host. */
export const writePatches = (settings: PatchSettings): Script =>
  lines(
    sh`mkdir -p -m 700 ${patchesDir} && rm -f ${patchesDir}/* || exit 1`,
    ...writeFiles(patchesDir, listPatches(settings)),
  );

/** `writePatches` for `kubeadm upgrade`, whose manifest of etcd would otherwise lack the protection. */
export function writeUpgradePatches(settings: PatchSettings): Script {
  const addFlag = { op: 'add', path: '/spec/containers/0/command/-', value: protectionFlag };
  const hasVariable = settings.pods?.etcd?.env?.[protectionVariable] !== undefined;
  return lines(writePatches(settings), ...writeFiles(patchesDir, hasVariable ? [] : [['etcd+json.json', [addFlag]]]));
}

/**
 * Patches a dry run of `kubeadm init` that generates static pods, without writing outside the temporary directory `$d`.
 * Run `prepare`, which changes to that directory, and give kubeadm the returned `config`.
 * @param config - starts with an InitConfiguration that has no patches; kubeadm rejects `--patches` beside `--config`
 */
export function withPodPatches(
  config: string,
  settings: PodPatchSettings,
): { readonly config: string; readonly prepare: Script } {
  const patches = listPodPatches(settings);
  if (patches.length === 0) return { config, prepare: sh`` };
  return {
    config: `patches: { directory: patches }\n${config}`,
    prepare: lines(sh`cd "$d" && mkdir patches || exit 1`, ...writeFiles('patches', patches)),
  };
}
