// Lists the entries of the var `addons` in the order of their installation.

import { builtInVars } from '../../compat/redefined-vars.ts';
import { type AddonPreset, type AddonVars, type PresetInput, resolveVersion } from './preset.ts';
import { presets } from './presets/index.ts';
import { type AddonSettings, hasSource } from './settings.ts';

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
  Object.entries(builtInVars(vars).addons ?? {}).flatMap(([name, value]) => {
    if (value === false) return [];
    const settings = value === true ? {} : value;
    return [{ name, settings, preset: findPreset(name, settings) }];
  });

export const toPresetInput = (preset: AddonPreset, settings: AddonSettings, vars: AddonVars): PresetInput => ({
  vars: builtInVars(vars),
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
