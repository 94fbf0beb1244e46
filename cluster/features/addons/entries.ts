// Lists the entries of the var `addons` in the order of their installation.

import { type ZodType, z } from 'zod';
import type { Port } from '../../../kube/ports.ts';
import { getOwn, isPlainMap } from '../../../lib/internal.ts';
import { type AddonPreset, type AddonVars, type ConfigFields, type PresetInput, resolveVersion } from './preset.ts';
import { presets } from './presets/index.ts';
import {
  type AddonSettings,
  type AddonStage,
  addonFields,
  addonName,
  addonStages,
  hasSource,
  listManifests,
} from './settings.ts';

export interface AddonEntry {
  readonly name: string;
  readonly settings: AddonSettings;
  readonly preset: AddonPreset | undefined;
}

export const isAbsent = ({ settings }: Pick<AddonEntry, 'settings'>): boolean => settings.state === 'absent';

/** An entry with its own source is the operator's, so that a new preset cannot change an existing add-on of that name. */
function findPreset(name: string, settings: AddonSettings): AddonPreset | undefined {
  const preset = presets.find((candidate) => candidate.name === name);
  const hasOnlyObjects = settings.objects !== undefined && (settings.values ?? settings.version) === undefined;
  const isOwn = hasSource(settings) || (hasOnlyObjects && preset?.yieldsToObjects === true);
  return (settings.preset ?? !isOwn) ? preset : undefined;
}

/** Lists the add-ons that are not `false`, as written. */
export const listAddons = (vars: Pick<AddonVars, 'addons'>): readonly AddonEntry[] =>
  Object.entries(vars.addons ?? {}).flatMap(([name, value]) => {
    if (value === false) return [];
    const settings = value === true ? {} : value;
    return [{ name, settings, preset: findPreset(name, settings) }];
  });

export const toPresetInput = (preset: AddonPreset, settings: AddonSettings, vars: AddonVars): PresetInput => ({
  vars,
  settings,
  version: resolveVersion(preset, settings, vars),
});

export interface AddonOrder {
  readonly ordered: readonly AddonEntry[];
  /** The first cycle of `after`, with its first name repeated at the end. */
  readonly cycle: readonly string[] | undefined;
}

/** Puts each add-on behind those that it names in `after`. Otherwise presets come first, and the rest as written. */
export function orderAddons(entries: readonly AddonEntry[]): AddonOrder {
  const byName = new Map(entries.map((entry) => [entry.name, entry]));
  const ordered = new Set<AddonEntry>();
  let cycle: readonly string[] | undefined;
  const visit = (entry: AddonEntry | undefined, path: readonly string[]): void => {
    if (entry === undefined || ordered.has(entry)) return;
    const { name, settings } = entry;
    if (path.includes(name)) {
      cycle ??= [...path.slice(path.indexOf(name)), name];
      return;
    }
    for (const earlier of settings.after ?? []) visit(byName.get(earlier), [...path, name]);
    ordered.add(entry);
  };
  const rank = ({ preset }: AddonEntry): number => (preset === undefined ? presets.length : presets.indexOf(preset));
  for (const entry of entries.toSorted((a, b) => rank(a) - rank(b))) visit(entry, []);
  return { ordered: [...ordered], cycle };
}

// What the enabled presets require of the kubelets, kube-proxy and the firewall.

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

/** Returns `kubeadm.kubelet` with the fields that the add-ons require. */
export const kubeletFields = (vars: AddonVars): ConfigFields =>
  withRequired(
    vars.kubeadm.kubelet,
    collect(vars, (preset, input) => preset.kubelet?.(input), { withAbsent: true }),
  );

/** Returns `kubeadm.kubeProxy` with the fields that the add-ons require. */
export const kubeProxyFields = (vars: AddonVars): ConfigFields =>
  withRequired(
    vars.kubeadm.kubeProxy,
    collect(vars, (preset, input) => preset.kubeProxy?.(input)),
  );

/** Returns the ports that the add-ons listen on at every node. */
export const addonPorts = (vars: AddonVars): readonly Port[] =>
  collect(vars, (preset, input) => preset.ports?.(input)).flat();

type AddonInput = z.input<z.ZodObject<typeof addonFields>> & Readonly<Record<string, unknown>>;

type Addons<Entry> = Readonly<Record<string, Entry | boolean>> | undefined;

/** The options of all presets. `checkAddons` refuses those that belong to another preset. */
const presetOptions: z.ZodRawShape = Object.fromEntries(
  presets.flatMap(({ options }) => Object.entries(options?.shape ?? {})),
);

export const addons: ZodType<Addons<AddonSettings>, Addons<AddonInput>> & z.ZodOptional<ZodType> = z
  .record(addonName, z.union([z.boolean(), z.strictObject({ ...addonFields, ...presetOptions })]))
  .optional()
  .describe(
    `charts, manifests and kustomizations by name; true enables a preset: ${presets.map(({ name }) => name).join(', ')}`,
  );

// Decides where in a playbook each add-on is installed.

/** Such Nodes have a taint, which keeps CoreDNS from starting until a cloud controller removes it. */
export const needsCloudController = ({ kubeadm }: Pick<AddonVars, 'kubeadm'>): boolean =>
  getOwn(kubeadm.kubeletExtraArgs, 'cloud-provider') === 'external';

function isCloudController({ name, settings }: AddonEntry): boolean {
  const texts = [name, settings.chart ?? '', settings.kustomization ?? '', ...listManifests(settings)];
  return texts.some((text) => /cloud-controller|cloud-provider|\bccm\b|\bcpi\b/.test(text) && !/\bcsi\b/.test(text));
}

function getOwnStage(entry: AddonEntry, vars: AddonVars): AddonStage {
  const forNodes = needsCloudController(vars) && isCloudController(entry) ? 'beforeNetwork' : undefined;
  return entry.settings.stage ?? entry.preset?.stage?.(vars) ?? forNodes ?? 'afterNetworkReady';
}

/** Returns the stage of each add-on. Those that it names in `after` move forward with it. */
export function assignStages(ordered: readonly AddonEntry[], vars: AddonVars): ReadonlyMap<string, AddonStage> {
  const stages = new Map<string, AddonStage>();
  for (const entry of ordered.toReversed()) {
    const dependents = ordered.filter(({ settings }) => settings.after?.includes(entry.name));
    const wanted = new Set([getOwnStage(entry, vars), ...dependents.map(({ name }) => stages.get(name))]);
    stages.set(entry.name, addonStages.find((stage) => wanted.has(stage)) ?? 'afterNetworkReady');
  }
  return stages;
}
