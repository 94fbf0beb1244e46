// What this role keeps for programs that were written for earlier releases: their schema, and the vars that select
// their behavior.

import type { ZodType } from 'zod';
import { catalogueKeys } from '../../kube/downloads/defaults.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import { type AnyResource, type Context, type Probe, type Role, sh } from '../../lib/index.ts';
import { named, reportMistake, withQuery } from '../../lib/internal.ts';
import { proxyFileForgotten, proxyFileRecorded, removeLeftovers } from './leftovers.ts';
import { configPath, unitPath } from './paths.ts';
import { translateRegistries } from './registries.ts';
import { buildkitSettings, type GivenVars, input } from './vars.ts';

export const buildkitVars = input
  .omit(catalogueKeys)
  .extend({ ...buildkitSettings.shape, version: input.shape.version.unwrap() });

/** Only sets the role's `schema` to `buildkitVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof buildkitVars, Input> => withDefaults(buildkitVars, role);

/** Programs from before `version` was optional rely on the default of `buildkitVars`, which is false. */
export function isEnabledByDefault(version: string | undefined): boolean {
  if (version === undefined) return true;
  reportMistake({
    id: 'buildkit-disabled',
    level: 1,
    message: 'role buildkit installs nothing if it has version without enabled',
    fix: 'add enabled: true to install it, or enabled: false',
  });
  return false;
}

type PullSettings = Pick<GivenVars, 'proxy' | 'registries'>;

/** Returns the proxy and the registries to configure. With `keepDirectPulls`, a BuildKit that has neither gets none. */
export async function choosePullSettings({ read, note }: Context, vars: GivenVars): Promise<PullSettings> {
  const { proxy, registries, keepDirectPulls } = vars;
  const hasPullSettings = proxy !== undefined || translateRegistries(registries).tables.size > 0;
  const staysDirect = hasPullSettings && keepDirectPulls === true && (await read(pullsDirectlyProbe));
  if (!staysDirect) return { proxy, registries };

  note(directPullsNote, { id: 'buildkit-direct-pulls' });
  return {};
}

/** Reads whether konverge has installed BuildKit without a proxy and registries. */
const pullsDirectlyProbe: Probe<boolean> = withQuery(
  { kind: 'fixed', output: '' },
  {
    script: named(
      'buildkit-pulls',
      sh`if grep -qs 'by konverge' ${unitPath} && ! grep -qsE '^(Environment|\[registry)' ${unitPath} ${configPath}; then echo direct; fi`,
    ),
    parse: (out: Buffer) => out.toString().trim() === 'direct',
    assumed: false,
  },
);

const directPullsNote =
  "BuildKit pulls base images without containerd's proxy and registries; set buildkit.useContainerdSettings to true, which restarts BuildKit, or to false";

/** Without `undoDropped`, a disabled role does not look at the host. */
export async function removeLeftoversIfAsked(context: Context, { proxy, undoDropped }: GivenVars): Promise<void> {
  if (undoDropped !== undefined) await removeLeftovers(context, proxy, undoDropped);
}

/** The updates of the host's record, which go before and after the change of the proxy's file. */
type RecordUpdates = Readonly<Record<'before' | 'after', readonly AnyResource[]>>;

/** Only `undoDropped` records the proxy's file. Its entry is dropped last, because a rollback may restore the file. */
export function proxyRecordUpdates({ undoDropped }: GivenVars, usesProxyFile: boolean): RecordUpdates {
  if (undoDropped === undefined) return { before: [], after: [] };
  return usesProxyFile ? { before: [proxyFileRecorded()], after: [] } : { before: [], after: [proxyFileForgotten()] };
}
