// The steps that install, remove and verify one add-on. Each has the role `addon-NAME`.

import { z } from 'zod';
import { checkAddon } from '../../../kube/addons/health.ts';
import { ensureAddon } from '../../../kube/addons/install.ts';
import { recordsProbeOnInstaller } from '../../../kube/addons/installer.ts';
import { pollWorkloads, readPodReasons } from '../../../kube/addons/pod-reasons.ts';
import type { AddonRecord } from '../../../kube/addons/record.ts';
import { removeAddon } from '../../../kube/addons/remove.ts';
import type { Addon } from '../../../kube/addons/types.ts';
import { downNodesProbe } from '../../../kube/api/nodes.ts';
import { listStalledNodes } from '../../../kube/diagnosis/earlier-faults.ts';
import { describeBundled } from '../../../kube/downloads/bundle-index.ts';
import { hasHelmProbe } from '../../../kube/helm/staged-chart.ts';
import { defineRole, type HostView, type RoleContext, refused, type Step, tasks } from '../../../lib/index.ts';
import { compareVersions } from '../../../lib/internal.ts';
import { helm } from '../../../roles/helm/index.ts';
import { resolveVersions } from '../../core/effective-versions.ts';
import { buildHelmVars, type SourceVars } from '../../core/sources.ts';
import { type AddonVersions, addonVersions } from './effective-version.ts';
import type { AddonDefinition } from './resolve.ts';
import { type AddonSettings, defaultTimeout } from './settings.ts';

export interface AddonStepVars extends SourceVars {
  readonly cluster: { readonly apiPort: number };
  /** Set by `keepInstalled`. */
  readonly keepInstalledAddons?: boolean;
}

type Access = Parameters<typeof recordsProbeOnInstaller>[1];

/** The control-plane nodes that `--limit` selects, or undefined for all. */
type Selected = Access['selected'];

interface Installation {
  readonly addon: Addon;
  readonly settings: AddonSettings;
  readonly access: Access;
  /** Set for a chart. */
  readonly helmVars: ReturnType<typeof buildHelmVars> | undefined;
  readonly keepHelm: boolean;
  readonly choose: AddonVersions['choose'];
  readonly installHelm: (context: RoleContext) => Promise<void>;
}

export const addonRolePrefix = 'addon-';

const accessOf = ({ cluster }: AddonStepVars, selected: Selected): Access => ({
  controlPlaneGroup: 'controlPlane',
  apiPort: cluster.apiPort,
  ...(selected && { selected }),
});

/**
 * Returns the step that installs an add-on. Run it on all control-plane nodes: the first healthy one among `selected` acts.
 */
export function addonStep<V extends AddonStepVars>(
  name: string,
  define: (vars: V) => AddonDefinition<V>,
  selected?: Selected,
): Step<V> {
  const role = defineRole({ name: `${addonRolePrefix}${name}`, vars: z.custom<Installation>(), run: install });
  return role.for(({ vars }: HostView<V>): Installation => {
    const definition = define(vars);
    const { settings } = definition;
    const { addon, choose } = addonVersions(name, definition, vars, vars.keepInstalledAddons === true);
    const helmVars = addon.source?.type === 'chart' ? buildHelmVars(vars) : undefined;
    const keepHelm = vars.keepInstalledAddons === true && vars.versions.helm === undefined;
    const installHelm = (context: RoleContext) => provideHelm(context, vars, keepHelm);
    const access = accessOf(vars, selected);
    return { addon, settings, helmVars, keepHelm, access, choose, installHelm };
  });
}

/** Installs helm. With `keep`, any helm that the host already has stays. */
async function provideHelm(context: RoleContext, given: SourceVars, keep: boolean): Promise<void> {
  if (keep && (await context.read(hasHelmProbe))) return;
  const { vars } = await resolveVersions(context, given, ['helm'], 'newer');
  await context.use(helm(buildHelmVars(vars)));
}

async function install(
  context: RoleContext,
  { addon, access, helmVars, installHelm, choose }: Installation,
): Promise<void> {
  const records = await recordsProbeOnInstaller(context, access);
  if (records === undefined) return;
  const { name, preset } = addon;
  const installed = preset && (await context.read(records)).get(name)?.preset;
  const chosen = await choose(context, installed);
  const version = chosen.preset?.version;
  if (preset !== undefined && version !== undefined && compareVersions(version, preset.version) < 0) {
    context.note(
      version === installed?.version
        ? `keeping ${name} ${version}: its version is not set. Run \`npx konverge upgrade\` to install the default, ${preset.version}`
        : describeBundled(name, version, preset.version),
    );
  }
  if (helmVars !== undefined) await installHelm(context);
  await ensureAddon(context, chosen, records);
}

/** Returns the step that removes an add-on. It needs no source, because the cluster has a record of what was installed. */
export function addonRemovalStep<V extends AddonStepVars>(
  name: string,
  settings: AddonSettings,
  selected?: Selected,
): Step<V> {
  const removal = { name, delete: settings.delete ?? [], timeout: settings.timeout ?? defaultTimeout };
  return tasks<V>(`${addonRolePrefix}${name}`, async (context, vars) => {
    const probe = await recordsProbeOnInstaller(context, accessOf(vars, selected));
    if (probe === undefined) return;
    const records = await context.read(probe);
    if (records.get(name)?.release !== undefined) await provideHelm(context, vars, true);
    await removeAddon(context, removal, records, probe);
  });
}

/** Returns the step that checks an add-on until it is healthy, or `seconds` have passed. Under `--check` it only notes. */
export function addonVerifyStep<V extends AddonStepVars>(
  name: string,
  settings: AddonSettings,
  seconds: number,
  selected?: Selected,
  isStandalone = false,
): Step<V> {
  return tasks<V>(`verify-${addonRolePrefix}${name}`, async (context, vars) => {
    const probe = await recordsProbeOnInstaller(context, accessOf(vars, selected));
    if (probe === undefined) return;
    const record = (await context.read(probe)).get(name);
    const { value } = await pollWorkloads(() => inspect(context, name, settings, record), {
      isDone: ({ isTransient }) => !isTransient || context.check,
      host: context.host.name,
      seconds,
      isStandalone,
      readReasons: ({ unready }) => readPodReasons(context.read, unready),
    });
    const { problems, notes } = value;
    if (problems.length > 0 && !context.check) {
      throw refused(problems.join('\n'), {
        said: await readPodReasons(context.read, value.unready),
        fix: `run \`npx konverge site --tags ${name}\`, and check its pods with \`kubectl describe\``,
      });
    }
    for (const text of [...problems, ...notes]) context.note(text);
  });
}

async function inspect(context: RoleContext, name: string, settings: AddonSettings, record: AddonRecord | undefined) {
  const { broken, unready, drift } = await checkAddon(context.read, record);
  // The role verify reports a Node that is down, and fails its host.
  const down =
    unready.length === 0 ? [] : [...new Set([...(await context.read(downNodesProbe)), ...listStalledNodes()])];
  const reason = down.length === 0 ? '' : `, with ${down.join(', ')} down`;
  const notReady = unready.map(({ title }) => `add-on ${name}: ${title} is not ready${reason}`);
  const needsReady = settings.wait !== false && down.length === 0;
  return {
    unready,
    problems: [...broken.map((text) => `add-on ${name} ${text}`), ...(needsReady ? notReady : [])],
    notes: [
      ...(needsReady ? [] : notReady),
      ...drift.map((text) => `add-on ${name} has ${text}, which was changed or deleted by hand`),
    ],
    isTransient: broken.length === 0 && needsReady && unready.length > 0,
  };
}
