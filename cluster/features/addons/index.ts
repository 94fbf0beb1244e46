// The steps of the var `addons`.

import type { HostSet, Step } from '../../../lib/index.ts';
import { getWaitSeconds } from '../../../roles/verify/internal.ts';
import { clusterWide, type Feature } from '../../core/feature.ts';
import { isControlPlane, isWorker } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { chooseControlPlaneTaint } from '../nodes/index.ts';
import { checkAddons } from './check.ts';
import { type AddonEntry, assignStages, isAbsent, listAddons, orderAddons } from './entries.ts';
import { leftoverAddonsStep } from './leftovers.ts';
import type { AddonStage } from './settings.ts';
import { addonRemovalStep, addonStep, addonVerifyStep } from './step.ts';

export interface AddonSteps {
  /** Remove the add-ons with `state: absent`, and then install the others in order. */
  readonly install: readonly Step<ClusterVars>[];
  /** The same steps by stage, for a playbook that runs some before the pod network exists. */
  readonly stages: Readonly<Record<AddonStage, readonly Step<ClusterVars>[]>>;
  readonly verify: readonly Step<ClusterVars>[];
}

/**
 * Returns one step for each add-on, with the tags `addons` and its name. The steps apply only to control-plane nodes.
 * @param nodes - all nodes; the first control-plane node's vars list the add-ons
 * @param folder - the directory of the inventory file
 * @param isSelected - whether `--limit` selects a host; the first healthy control-plane node that it selects acts
 * @param options - `standalone`: nothing is starting, so the checks wait only for `verify.standaloneSeconds`
 */
export function addonSteps(
  { hosts }: HostSet<ClusterVars>,
  folder: string,
  isSelected?: (host: string) => boolean,
  options: { readonly standalone?: boolean } = {},
): AddonSteps {
  const controlPlanes = hosts.filter(isControlPlane);
  const vars = controlPlanes[0]?.vars;
  const leftovers = leftoverAddonsStep(isSelected);
  if (vars === undefined || vars.addons === undefined)
    return {
      install: [],
      stages: { beforeNetwork: [], beforeNetworkReady: [], afterNetworkReady: [] },
      verify: [leftovers],
    };
  const { ordered } = orderAddons(listAddons(vars));
  const present = ordered.filter((entry) => !isAbsent(entry));
  const selected = isSelected && controlPlanes.map(({ name }) => name).filter(isSelected);
  const hasWorkers = hosts.some(isWorker);
  const controlPlaneRunsPods = controlPlanes.some((host) => !chooseControlPlaneTaint(host, hasWorkers).tainted);
  const build = (entries: readonly AddonEntry[], toStep: (entry: AddonEntry) => Step<ClusterVars>) =>
    entries.map((entry) => toStep(entry).tagged('addons', entry.name).when(isControlPlane));
  const installing = ({ name, settings, preset }: AddonEntry) =>
    addonStep<ClusterVars>(name, () => ({ settings, preset, listed: true, controlPlaneRunsPods, folder }), selected);
  // Most pods cannot start yet. The steps of `verify` wait for them.
  const starting = (entry: AddonEntry) => installing({ ...entry, settings: { wait: false, ...entry.settings } });
  const removals = build(ordered.filter(isAbsent).toReversed(), ({ name, settings }) =>
    addonRemovalStep(name, settings, selected),
  );
  const stages = assignStages(present, vars);
  const inStage = (stage: AddonStage) => present.filter(({ name }) => stages.get(name) === stage);
  return {
    install: [...removals, ...build(present, installing)],
    stages: {
      beforeNetwork: build(inStage('beforeNetwork'), starting),
      beforeNetworkReady: build(inStage('beforeNetworkReady'), starting),
      afterNetworkReady: [...removals, ...build(inStage('afterNetworkReady'), installing)],
    },
    verify: [
      leftovers,
      ...build(present, ({ name, settings }) =>
        addonVerifyStep(name, settings, getWaitSeconds(vars.verify, options.standalone), selected, options.standalone),
      ),
    ],
  };
}

export const addonsFeature: Feature = {
  effects: { addons: clusterWide },
  checks: [checkAddons],
};
