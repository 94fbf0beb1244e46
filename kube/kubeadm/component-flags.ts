import { parseVersion } from '../../lib/internal.ts';
import { existsIn, nameTable, type ValueType } from './name-table.ts';
import { nameLists } from './upstream-names.ts';

const {
  commonFlags,
  controlPlaneFlags,
  controllerFlags,
  apiServerFlags,
  controllerManagerFlags,
  schedulerFlags,
  kubeletFlags,
} = nameLists;

/** All components have the same gates. */
export const featureGates = nameTable<'gate'>(nameLists.featureGates);

/** The gates that are locked to a value, each with the version that locked it. */
export const lockedGates = nameTable<'true' | 'false'>(nameLists.lockedGates);

/** The flags of each component. A component exits at startup if it is given one that its version does not have. */
export const componentFlags = {
  'kube-apiserver': nameTable<ValueType>(commonFlags, controlPlaneFlags, apiServerFlags),
  'kube-controller-manager': nameTable<ValueType>(
    commonFlags,
    controlPlaneFlags,
    controllerFlags,
    controllerManagerFlags,
  ),
  'kube-scheduler': nameTable<ValueType>(commonFlags, controlPlaneFlags, controllerFlags, schedulerFlags),
  kubelet: nameTable<ValueType>(commonFlags, kubeletFlags),
};

export type Component = keyof typeof componentFlags;

/** Returns those of `flags` that `version` of the component no longer has, each with the version that removed it. */
export function findRemovedFlags(component: Component, flags: readonly string[], version: string): readonly string[] {
  return [...new Set(flags)].flatMap((flag) => {
    const removed = componentFlags[component]().get(flag)?.removed ?? Infinity;
    return parseVersion(version).minor >= removed ? [`--${flag} (removed in 1.${removed})`] : [];
  });
}

/** Describes the gates that `version` no longer has, or has locked to the other value. A string is the value of --feature-gates. */
export function findRejectedGates(
  gates: string | Readonly<Record<string, unknown>>,
  version: string,
): readonly string[] {
  const entries =
    typeof gates === 'string'
      ? [...gates.matchAll(/(\w+)\s*=\s*(\w+)/g)].map(
          ([, name = '', value = '']) => [name, /^[1tT]/.test(value)] as const,
        )
      : Object.entries(gates);
  return entries.flatMap(([name, value]) => {
    const removed = featureGates().get(name)?.removed ?? Infinity;
    if (parseVersion(version).minor >= removed) return `the feature gate ${name} (removed in 1.${removed})`;
    const lock = lockedGates().get(name);
    const isLocked = lock !== undefined && existsIn(lock, version) && String(value) !== lock.type;
    return isLocked ? `the feature gate ${name} (locked to ${lock.type})` : [];
  });
}
