// Reads the flags and the configuration of a running kubelet.

import { isDeepStrictEqual } from 'node:util';
import {
  type FlagHost,
  findFlagConflict,
  findReservedFlag,
  isRedundantFlag,
  suitsHost,
} from '../../../cluster/features/kubeadm/checks/reserved-flags.ts';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { listLeaves } from '../../../kube/api/component-config.ts';
import { kubeadmKubeletFields } from '../../../kube/kubelet/local-config.ts';
import { kubeletConfig } from '../../../kube/paths.ts';
import { getAtPath } from '../../../lib/internal.ts';
import { type Found, onlyIf, required, suggested, unsupported } from '../findings.ts';
import { isKubesprayNode, kubespray, withKubeadmPaths } from '../kubespray.ts';
import { type ApiState, parseFields } from './api.ts';
import { runsApiServer, type SurveyedHost } from './cluster.ts';
import { listKubeletFiles, noteHostFiles, onlyOnThisHost } from './host-files.ts';
import { parseFlags, type Survey } from './survey.ts';

export const configPathOf = (survey: Survey): string =>
  isKubesprayNode(survey) ? kubespray.kubeletConfig : kubeletConfig;

/** Returns the configuration that the kubelet has now, with kubeadm's paths. */
export const readKubeletConfig = (survey: Survey): string =>
  withKubeadmPaths(survey, survey.files.get(configPathOf(survey)) ?? '');

/** These follow from the inventory, the packaged unit and the runtime. */
const derivedFlags = /^(?:node-ip|hostname-override|(?:bootstrap-)?kubeconfig|config|pod-infra-container-image)$/;

/** Returns the flags of the running kubelet. It merges some repeated ones, and otherwise uses the last. */
export const listKubeletFlags = (survey: Survey): readonly (readonly [flag: string, value: string])[] =>
  [...parseFlags(survey.list('kubeletArgs'))].map(([flag, values]) => [
    flag,
    /^(?:node-labels|register-with-taints|feature-gates)$/.test(flag) ? values.join(',') : (values.at(-1) ?? ''),
  ]);

function readValue(
  name: 'kubelet' | 'kubeletExtraArgs',
  path: readonly string[],
  value: unknown,
  { vars, ...host }: FlagHost & { readonly vars: ClusterVars },
): readonly Found[] {
  const key = path.join('.');
  const varPath = ['kubeadm', name, ...path];
  if (isRedundantFlag(name, key, value, vars)) return [];
  if (suitsHost(name, key, value, host))
    return key === 'address' ? onlyOnThisHost(suggested(varPath, value)) : suggested(varPath, value);
  if (/^(?:root-dir|cluster-?dns)$/i.test(key)) return required(varPath, value);
  if (findReservedFlag(name, key) === undefined) {
    const files = listKubeletFiles(key, value);
    if (files.length === 0) return required(varPath, value);
    return [...onlyOnThisHost(required(varPath, value)), ...noteHostFiles(varPath.join('.'), files)];
  }
  const conflict = findFlagConflict(
    name,
    key,
    typeof value === 'string' ? value.replace('/var/run/', '/run/') : value,
    vars,
  );
  // The comparison reports the loss of any other field.
  return onlyIf(
    conflict !== undefined && /cgroup|runtime|cert-dir/i.test(key),
    unsupported(
      `the kubelet would lose ${key}: ${String(value)} (${conflict})`,
      'drain the node and change that setting first',
    ),
  );
}

/** kubeadm writes the zero values of Go for fields that are not set. */
const isUnset = (value: unknown): boolean => value === 0 || value === '0' || value === '0s' || value === '';

export function readKubelet({ survey, address }: SurveyedHost, api: ApiState, vars: ClusterVars): readonly Found[] {
  const flags = parseFlags(survey.list('kubeletArgs'));
  if (flags.get('config')?.at(-1) !== configPathOf(survey))
    return unsupported(
      `no kubelet is running with --config=${configPathOf(survey)}`,
      'start the kubelet with its configuration in that file',
    );
  const shared = parseFields(withKubeadmPaths(survey, api.entry('kubelet-config', 'kubelet') ?? ''));
  // The ConfigMap keeps kubeadm's own fields for later joins and upgrades.
  const config = parseFields(readKubeletConfig(survey));
  const fields = listLeaves(config).filter(
    ([path, value]) =>
      !(
        (isUnset(value) || kubeadmKubeletFields.test(path[0] ?? '')) &&
        isDeepStrictEqual(value, getAtPath(shared, path))
      ),
  );
  const dns = config['clusterDNS'];
  const host = { vars, address, isControlPlane: runsApiServer({ survey }) };
  return [
    // A recovery on new machines sets up the kubelets before it restores the ConfigMap.
    ...onlyIf(
      !isRedundantFlag('kubelet', 'clusterDNS', dns, vars),
      suggested('kubeadm.kubelet.clusterDNS', dns ?? undefined),
    ),
    ...fields.flatMap(([path, value]) => readValue('kubelet', path, value, host)),
    ...listKubeletFlags(survey).flatMap(([flag, value]) =>
      derivedFlags.test(flag) ? [] : readValue('kubeletExtraArgs', [flag], value, host),
    ),
  ];
}
