// Decides where in a playbook each add-on is installed.

import { getOwn } from '../../lib/internal.ts';
import type { AddonEntry } from './entries.ts';
import type { AddonVars } from './preset.ts';
import { type AddonStage, addonStages, listManifests } from './settings.ts';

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
