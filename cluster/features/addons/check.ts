import type { Problem } from '../../../lib/index.ts';
import { didYouMean, getOwn } from '../../../lib/internal.ts';
import { type ClusterCheck, checkEach } from '../../core/feature.ts';
import { at, error, note } from '../../core/problems.ts';
import { type ClusterHost, getClusterVars, isNode } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import {
  type AddonEntry,
  assignStages,
  isAbsent,
  listAddons,
  needsCloudController,
  orderAddons,
  toPresetInput,
} from './entries.ts';
import { checkMetallb } from './metallb-checks.ts';
import { presets } from './presets/index.ts';
import { addonFields, checkSource, hasSource } from './settings.ts';

/** Checks the var `addons`: the source and fields of each entry, their order, and what the presets require. */
export const checkAddons: ClusterCheck = (hosts) => {
  const vars = getClusterVars(hosts);
  if (vars?.addons === undefined) return [];
  const entries = listAddons(vars);
  const { cycle, ordered } = orderAddons(entries);
  const [first = ''] = cycle ?? [];
  return [
    ...entries.flatMap((entry) => at(['addons', entry.name], checkEntry(entry, entries, vars, hosts))),
    ...at(
      ['addons', first, 'after'],
      cycle && error(`forms a cycle: ${cycle.join(' → ')}`, 'remove one of these entries'),
    ),
    ...at(['addons'], checkCloudController(ordered, vars)),
    ...at(['addons'], checkMetallb(vars, hosts)),
  ];
};

function checkCloudController(ordered: readonly AddonEntry[], vars: ClusterVars): Problem | undefined {
  const stages = [...assignStages(ordered, vars).values()];
  if (!needsCloudController(vars) || stages.some((stage) => stage !== 'afterNetworkReady')) return undefined;
  return note(
    'has no cloud controller that is installed before CoreDNS, which needs one with cloud-provider: external',
    'set stage: beforeNetwork for the add-on of the cloud controller',
  );
}

function checkEntry(
  entry: AddonEntry,
  entries: readonly AddonEntry[],
  vars: ClusterVars,
  hosts: readonly ClusterHost[],
): readonly Problem[] {
  const { name, settings, preset } = entry;
  const nameProblem = at([], checkName(name, vars));
  // The other fields of a removed add-on are not read, so they may stay or go.
  if (isAbsent(entry)) return nameProblem;
  const source = checkSource(settings) ?? checkIsDefined(entry);
  if (source !== undefined) return [...nameProblem, ...at([], source)];
  return [
    ...nameProblem,
    ...checkFields(entry, vars),
    ...checkAfter(entry, entries, vars),
    ...at([], checkRelease(entry, entries, vars)),
    ...(preset?.check?.(toPresetInput(preset, settings, vars), hosts) ?? []),
    ...checkNodes(entry, vars, hosts),
    ...at([], preset?.kubelet && checkOnAllNodes(entry, hosts)),
  ];
}

function checkNodes(
  { preset, settings }: AddonEntry,
  vars: ClusterVars,
  hosts: readonly ClusterHost[],
): readonly Problem[] {
  if (preset?.checkNode === undefined) return [];
  const check = (node: ClusterVars) => preset.checkNode?.(toPresetInput(preset, settings, node)) ?? [];
  const problems = check(vars);
  if (problems.length > 0) return problems;
  return checkEach(hosts.filter(isNode), check).map((problem) => ({ ...problem, severity: 'note' }));
}

/** The name is a tag, and that of a record which the network plugin may also have. */
function checkName(name: string, { network }: ClusterVars): Problem | undefined {
  if (['all', 'always', 'never', 'tagged', 'untagged', 'addons'].includes(name))
    return error('is a tag with a special meaning', 'give the add-on another name');
  const isPlugin = name === network.plugin && !['calico', 'manifest', 'none'].includes(name);
  return isPlugin ? error('is the network plugin', 'remove it, and configure the plugin in network') : undefined;
}

function checkIsDefined({ name, settings, preset }: AddonEntry): Problem | undefined {
  if (preset !== undefined || (settings.preset !== true && (hasSource(settings) || settings.objects !== undefined)))
    return undefined;
  const names = presets.map((known) => known.name);
  return settings.preset === true
    ? error('is not a preset', didYouMean(name, names) ?? 'remove preset: true')
    : error(
        'is not a preset, and has no chart, manifest, kustomization or objects',
        didYouMean(name, names) ?? `set one of these, or use a preset: ${names.join(', ')}`,
      );
}

function isChart({ settings, preset }: AddonEntry, vars: ClusterVars): boolean {
  if (hasSource(settings) || preset === undefined) return settings.chart !== undefined;
  return 'chart' in preset.source(toPresetInput(preset, settings, vars));
}

/** Refuses the fields that would have no effect on this kind of add-on. */
function checkFields(entry: AddonEntry, vars: ClusterVars): readonly Problem[] {
  const { settings, preset } = entry;
  const chart = isChart(entry, vars);
  const isUpstream = preset !== undefined && !hasSource(settings);
  const ownChart = settings.chart === undefined && 'applies only together with chart';
  const anyChart = !chart && 'applies only to a chart';
  const reasons: Readonly<Record<string, string | false>> = {
    repository: ownChart,
    login: ownChart,
    plainHttp: ownChart,
    values: anyChart,
    release: anyChart,
    adopt: anyChart,
    skipCrds: anyChart,
    apiVersions: anyChart,
    version: !isUpstream && ownChart,
    namespace: !chart && preset !== undefined && "cannot be changed, because the preset's manifest names its own",
    delete: 'applies only with state: absent',
  };
  return Object.keys(settings).flatMap((field) => {
    const isKnown = Object.hasOwn(addonFields, field) || Object.hasOwn(preset?.options?.shape ?? {}, field);
    const owner = presets.find(({ options }) => Object.hasOwn(options?.shape ?? {}, field));
    const reason = isKnown ? getOwn(reasons, field) : `applies only to the preset ${owner?.name}`;
    const fix = owner?.name === entry.name ? 'remove it, or set preset: true' : 'remove it';
    return at([field], typeof reason === 'string' && error(reason, fix));
  });
}

function checkAfter({ settings }: AddonEntry, entries: readonly AddonEntry[], vars: ClusterVars): readonly Problem[] {
  const names = entries.map(({ name }) => name);
  return (settings.after ?? []).flatMap((name, i) => {
    const earlier = entries.find((entry) => entry.name === name);
    if (earlier !== undefined && isAbsent(earlier))
      return at(['after', i], error(`names ${name}, which is to be removed`, `keep ${name}, or remove this entry`));
    // An add-on that is switched off stays in the cluster.
    const isKnown = Object.hasOwn(vars.addons ?? {}, name);
    const fix = didYouMean(name, names) ?? `add ${name} to addons, or remove this entry`;
    return at(['after', i], !isKnown && error(`names ${name}, which is not an add-on`, fix));
  });
}

function checkRelease(entry: AddonEntry, entries: readonly AddonEntry[], vars: ClusterVars): Problem | undefined {
  const releaseOf = ({ name, settings, preset }: AddonEntry): string =>
    `${settings.namespace ?? preset?.namespace ?? name}/${settings.release ?? name}`;
  const first = entries.find(
    (other) => !isAbsent(other) && isChart(other, vars) && releaseOf(other) === releaseOf(entry),
  );
  return first === undefined || first === entry || !isChart(entry, vars)
    ? undefined
    : error(`has the same release as ${first.name}, ${releaseOf(entry)}`, 'give it another release or namespace');
}

/** Each node derives its kubelet fields from its own vars. */
function checkOnAllNodes({ name }: AddonEntry, hosts: readonly ClusterHost[]): Problem | undefined {
  const other = hosts.find((host) => isNode(host) && (getOwn(host.vars.addons ?? {}, name) ?? false) === false);
  return other && error(`configures every kubelet, but is not set for ${other.name}`, 'set it in all.yaml');
}
