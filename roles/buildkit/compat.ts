// What this role keeps for programs that were written for earlier releases: their schema, and the vars that select
// their behavior.

import { catalogueKeys } from '../../kube/downloads/defaults.ts';
import { type Context, type Probe, sh } from '../../lib/index.ts';
import { fault, named, reportFault, withQuery } from '../../lib/internal.ts';
import { configPath, unitPath } from './paths.ts';
import { translateRegistries } from './registries.ts';
import { buildkitSettings, type GivenVars, input } from './vars.ts';

export const buildkitVars = input
  .omit(catalogueKeys)
  .extend({ ...buildkitSettings.shape, version: input.shape.version.unwrap() });

/** Programs from before `version` was optional rely on the default of `buildkitVars`, which is false. */
export function isEnabledByDefault(version: string | undefined): boolean {
  if (version === undefined) return true;
  reportFault(
    fault('buildkit-disabled', {
      message: 'role buildkit installs nothing if it has version without enabled',
      fix: 'add enabled: true to install it, or enabled: false',
    }),
  );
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
