// What the enabled presets require of the kubelets, kube-proxy and the firewall.

import type { Port } from '../../kube/ports.ts';
import { getOwn, isPlainMap } from '../../lib/internal.ts';
import { isAbsent, listAddons, toPresetInput } from './entries.ts';
import type { AddonPreset, AddonVars, ConfigFields, PresetInput } from './preset.ts';

function collect<T>(
  vars: AddonVars,
  select: (preset: AddonPreset, input: PresetInput) => T | undefined,
  { withAbsent = false } = {},
): readonly T[] {
  return listAddons(vars).flatMap(({ preset, settings }) => {
    if (preset === undefined || (isAbsent({ settings }) && !withAbsent)) return [];
    const result = select(preset, toPresetInput(preset, settings, vars));
    return result === undefined ? [] : [result];
  });
}

/** Adds the required fields that the operator did not set, down to the fields of a section such as `ipvs`. */
function withRequired(configured: ConfigFields, required: readonly ConfigFields[]): ConfigFields {
  const entries = required.flatMap((fields) => Object.entries(fields));
  return entries.reduce((fields, [name, value]) => {
    const own = getOwn(fields, name);
    if (own === undefined) return { ...fields, [name]: value };
    return isPlainMap(own) && isPlainMap(value) ? { ...fields, [name]: Object.assign({}, value, own) } : fields;
  }, configured);
}

/** Hosts that share their vars also share the result, which lets callers compare by identity. */
const kubeletByVars = new WeakMap<AddonVars, ConfigFields>();

/** Returns `kubeadm.kubelet` with the fields that the add-ons require. */
export function kubeletFields(vars: AddonVars): ConfigFields {
  if (vars.addons === undefined) return vars.kubeadm.kubelet;
  const fields =
    kubeletByVars.get(vars) ??
    withRequired(
      vars.kubeadm.kubelet,
      collect(vars, (preset, input) => preset.kubelet?.(input), { withAbsent: true }),
    );
  kubeletByVars.set(vars, fields);
  return fields;
}

/** Returns `kubeadm.kubeProxy` with the fields that the add-ons require. */
export const kubeProxyFields = (vars: AddonVars): ConfigFields =>
  withRequired(
    vars.kubeadm.kubeProxy,
    collect(vars, (preset, input) => preset.kubeProxy?.(input)),
  );

/** Returns the ports that the add-ons listen on at every node. */
export const addonPorts = (vars: AddonVars): readonly Port[] =>
  collect(vars, (preset, input) => preset.ports?.(input)).flat();
