// Steps that check or fetch the downloads of later steps. They learn the files from those steps' own roles.

import { z } from 'zod';
import { type Context, defineRole, KonvergeError, type Probe, type Step, sh } from '../../../lib/index.ts';
import {
  assertNoProblems,
  type BoundStep,
  type Download,
  describeUncheckedSources,
  listPendingDownloads,
  named,
  noStagedFiles,
  uncheckedSourcesId,
  useProxyOfCurl,
  withQuery,
  withSingleReads,
} from '../../../lib/internal.ts';
import { applyIgnore } from '../../../roles/preflight/internal.ts';
import { getBundleUrl } from '../../core/mirrors.ts';
import type { ClusterHost } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { buildProxyVars } from '../proxy.ts';

type Steps = readonly Step<ClusterVars>[];

/**
 * Returns a preflight step that refuses a host if a source lacks a file or Kubernetes package that the host still needs
 * for `steps`. A source that cannot be asked gives a note, unless the run then downloads from it.
 */
export const checkDownloads = (steps: Steps): Step<ClusterVars> =>
  stepAheadOf(steps, { name: 'check-downloads', taskTags: [] }, checkSources).tagged('preflight');

/**
 * Returns a step that downloads and verifies what a host still needs for `steps`, and starts each new program once. It
 * installs nothing. The tags of those steps select it too.
 */
export function stageDownloads(steps: Steps): Step<ClusterVars> {
  const taskTags = [...new Set(steps.flatMap(({ tags }) => tags))];
  return stepAheadOf(steps, { name: 'stage-downloads', taskTags }, async (context, selected) => {
    if (context.check) return;
    const pending: Download[] = [];
    for (const step of selected) pending.push(...(await listPendingDownloads(context, step)));
    for (const download of pending) await context.ensure(download.staged());
  });
}

/** Removes the files of `stageDownloads` that no step has used. */
export const unusedDownloadsStep: Step<ClusterVars> = defineRole({
  name: 'unused-downloads',
  vars: z.strictObject({}),
  async run({ ensure }) {
    await ensure(noStagedFiles());
  },
})({});

/** `act` gets those of `steps` that apply to the host and that the tags select. */
function stepAheadOf(
  steps: Steps,
  definition: { readonly name: string; readonly taskTags: readonly string[] },
  act: (context: Context, selected: readonly BoundStep[], vars: ClusterVars) => Promise<void>,
): Step<ClusterVars> {
  const role = defineRole({
    ...definition,
    vars: z.custom<{
      readonly run: (context: Context, isSelected: Selector) => Promise<void>;
    }>(),
    run: (context, { run }) => run(context, context.isSelected),
  });
  return role
    .for((host: ClusterHost) => ({
      run(context: Context, isSelected: Selector) {
        const selected = steps
          .filter((step) => step.isFor(host) && isSelected(...step.tags))
          .map((step: Step) => ({ dir: step.dir, prepare: () => step.prepare(host, context.inventory) }));
        return act(context, selected, host.vars);
      },
    }))
    .when((host) => steps.some((step) => step.isFor(host)));
}

type Selector = (...tags: readonly string[]) => boolean;

/** It has no assumed state, so the offline validation does not run the other roles a second time. */
const hasProxyProbe: Probe<boolean> = withQuery(
  { kind: 'fixed', output: 'yes\n' },
  {
    script: named(
      'has-proxy',
      sh`${useProxyOfCurl}
[ -z "\${HTTPS_PROXY-}\${https_proxy-}" ] || echo yes`,
    ),
    parse: (out: Buffer) => out.length > 0,
  },
);

const lostHost: ReadonlySet<string> = new Set(['ConnectionLost', 'Interrupted']);

/** An earlier play may repair what makes a role fail now. Otherwise that role reports the error itself. */
function ignoreRoleError(error: unknown): readonly Download[] {
  if (error instanceof KonvergeError && lostHost.has(error.code)) throw error;
  return [];
}

async function checkSources(given: Context, steps: readonly BoundStep[], vars: ClusterVars): Promise<void> {
  const hasProxy = await given.read(hasProxyProbe);
  const context = withSingleReads(given);
  const lists = await Promise.all(steps.map((step) => listPendingDownloads(context, step).catch(ignoreRoleError)));
  const answers = await Promise.all(
    lists.flat().map(async (download) => ({ title: download.title, ...(await download.checkSource(context.read)) })),
  );

  // Without the proxy, another server may have answered.
  const isConclusive = hasProxy || buildProxyVars(vars) === undefined;
  const failed = answers.filter((answer) => answer.status !== 'available');
  const missing = failed.filter(({ status }) => status === 'missing' && isConclusive);
  const unknown = failed.filter((answer) => !missing.includes(answer));
  if (unknown[0] !== undefined) {
    const titles = [...new Set(unknown.map(({ title }) => title))];
    context.note(describeUncheckedSources(titles, unknown[0].reason), { id: uncheckedSourcesId });
  }

  const fix =
    getBundleUrl(vars) === undefined
      ? 'set a version that the source has, or add this one to your mirror'
      : 'set a version that the bundle has, or create a new one with `npx konverge bundle`';
  const messages = new Set(missing.map(({ title, reason }) => `cannot download ${title}: ${reason}`));
  const downloads = [...messages].map((message) => ({ message, fix }));
  const { problems, notes } = applyIgnore({ downloads }, vars.preflight.ignore);
  for (const text of notes) context.note(text, { id: 'preflight-ignored' });
  assertNoProblems(problems);
}
