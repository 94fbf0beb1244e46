import { type AnyResource, type Context, type Probe, sh } from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';
import { configPath, unitPath } from './paths.ts';
import { translateRegistries } from './registries.ts';
import type { BuildkitVars } from './vars.ts';

export type PullSettings = Pick<BuildkitVars, 'proxy' | 'registries'>;

/**
 * Returns the proxy and the registries to configure. With `keepDirectPulls`, a BuildKit that has neither gets them only
 * if it restarts anyway, because one of the resources of `listDirectParts` changes.
 */
export async function choosePullSettings(
  { read, note }: Context,
  vars: BuildkitVars,
  listDirectParts: () => readonly AnyResource[],
): Promise<PullSettings> {
  const { proxy, registries, keepDirectPulls } = vars;
  const hasPullSettings = proxy !== undefined || translateRegistries(registries).tables.size > 0;
  const isDirect = hasPullSettings && keepDirectPulls === true && (await read(pullsDirectlyProbe));
  const isUnchanged = async (part: AnyResource): Promise<boolean> =>
    part.diff(await read(part.probe), { changed: () => false }).length === 0;
  const staysDirect = isDirect && (await Promise.all(listDirectParts().map(isUnchanged))).every(Boolean);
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
  "BuildKit pulls base images without containerd's proxy and registries until its next update; set buildkit.useContainerdSettings to true, which restarts BuildKit, or to false";
