import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Component, componentFlags, featureGates, lockedGates } from '../../kube/kubeadm/component-flags.ts';
import { type NameTable, nameTable } from '../../kube/kubeadm/name-table.ts';
import { nameLists } from '../../kube/kubeadm/upstream-names.ts';
import { parseAdmissionPlugins, parseFields, parseFlags, parseGates } from './parse.ts';
import { findChanges } from './update.ts';

/** What a release changes, by the list that it belongs in. */
export type Changes = Readonly<Partial<Record<keyof typeof nameLists, NameTable<string>>>>;

/** Compares the tables with the programs in a folder. */
export function readPrograms(folder: string, minor: number): Changes {
  const helpOf = (program: Component): string => execFileSync(join(folder, program), ['--help'], { encoding: 'utf8' });
  const flagsOf = (program: Component): NameTable<string> =>
    findChanges(componentFlags[program](), parseFlags(helpOf(program)), minor, (flag) => {
      const { stdout, stderr } = spawnSync(join(folder, program), [`--${flag}=`, '--help'], { encoding: 'utf8' });
      return `${stdout}${stderr}`.includes(`unknown flag: --${flag}`);
    });
  const plugins = parseAdmissionPlugins(helpOf('kube-apiserver'));
  return {
    apiServerFlags: flagsOf('kube-apiserver'),
    controllerManagerFlags: flagsOf('kube-controller-manager'),
    schedulerFlags: flagsOf('kube-scheduler'),
    kubeletFlags: flagsOf('kubelet'),
    admissionPlugins: findChanges(nameTable<string>(nameLists.admissionPlugins)(), plugins, minor),
  };
}

/** Compares the tables with a checkout of kubernetes/kubernetes. */
export function readSource(folder: string, minor: number): Changes {
  const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
  const { gates, locked } = parseGates(
    read('test/compatibility_lifecycle/reference/versioned_feature_list.yaml'),
    read('pkg/features/kube_features.go'),
    read('staging/src/k8s.io/client-go/features/known_features.go'),
  );
  const fieldsOf = (list: 'kubeletFields' | 'kubeProxyFields', path: string, struct: string): NameTable<string> => {
    const table = nameTable<string>(nameLists.commonFields, nameLists[list])();
    const parentOf = (name: string): string => name.slice(0, Math.max(name.lastIndexOf('.'), 0));
    const fields = parseFields(read(`staging/src/k8s.io/${path}/types.go`), struct);
    const checked = new Map([...fields].filter(([name]) => table.get(parentOf(name))?.type !== 'other'));
    // TypeMeta, and the fields of a section from another package, are not in this file.
    const isGone = (name: string): boolean =>
      !/^(?:apiVersion|kind)$/.test(name) && fields.get(parentOf(name)) !== 'other';
    return findChanges(table, checked, minor, isGone);
  };
  return {
    featureGates: findChanges(featureGates(), gates, minor),
    lockedGates: findChanges(lockedGates(), locked, minor, (name) => gates.has(name)),
    kubeletFields: fieldsOf('kubeletFields', 'kubelet/config/v1beta1', 'KubeletConfiguration'),
    kubeProxyFields: fieldsOf('kubeProxyFields', 'kube-proxy/config/v1alpha1', 'KubeProxyConfiguration'),
  };
}
