// Runs one case with one input and one revision.
import { z } from 'zod';
import { recapRow } from '../../e2e/site.ts';
import type { Installed } from '../start/programs.ts';
import { type Case, type CommandCase, type Item, listItems, type ResourceCase, subjectOf } from './case.ts';
import type { BenchHost, Cost } from './host.ts';
import { casePlaybook, createCommandProject, createProject, importLibrary, type Project } from './project.ts';

/** Only a playbook reports its round trips. */
export type Figures = Cost & { readonly trips?: number };

export const runNames = ['dry', 'first', 'second'] as const;

/** A command has no dry run. */
export type Sample = Partial<Record<(typeof runNames)[number], Figures>>;

export interface Revision {
  has(name: string, benchCase: Case): boolean;
  /** @throws Error if a run fails, or if it changes more or less than the case says */
  measure(name: string, benchCase: Case, count: number): Promise<Sample>;
}

const runEnd = z.object({ recap: z.tuple([recapRow]) });

/** Returns what the case's `setup` has printed. */
async function prepareHost(host: BenchHost, { needs = [], setup }: ResourceCase, count: number): Promise<string> {
  host.restore(needs);
  return setup === undefined ? '' : host.runScript(setup, count);
}

async function measureResources(
  host: BenchHost,
  project: Project,
  name: string,
  benchCase: ResourceCase,
  items: readonly Item[],
): Promise<Sample> {
  const input = { items, printed: await prepareHost(host, benchCase, items.length) };
  const select = (body: 'before' | 'run') => project.write({ 'case.json': JSON.stringify({ name, body, input }) });
  await project.run('rm -rf files');
  project.write(benchCase.files?.(items) ?? {});
  if (benchCase.before !== undefined) {
    select('before');
    await project.run('konverge site --json');
  }

  async function measureRun(title: string, flags: string, isChangeExpected: boolean): Promise<Figures> {
    let output = '';
    const cost = await host.measure(async () => (output = await project.run(`konverge site --json ${flags}`)));
    const [{ changed, trips }] = runEnd.parse(JSON.parse(output.trim().split('\n').at(-1) ?? '')).recap;
    if (changed > 0 !== isChangeExpected) throw new Error(`the ${title} run has ${changed} changes`);
    return { ...cost, trips };
  }
  select('run');
  return {
    dry: await measureRun('dry', '--check', benchCase.changes !== 'never'),
    first: await measureRun('first', '', benchCase.changes !== 'never'),
    second: await measureRun('second', '', benchCase.changes === 'always'),
  };
}

async function measureCommand(
  host: BenchHost,
  side: Installed,
  benchCase: CommandCase,
  items: readonly Item[],
): Promise<Sample> {
  const project = await createCommandProject(side, host.login, benchCase, items);
  project.write(benchCase.files?.(items) ?? {});
  const measureRun = (): Promise<Cost> => host.measure(() => project.run(benchCase.command));
  return { first: await measureRun(), second: await measureRun() };
}

/** The cases of resources share one project, whose caches are filled here. */
export async function prepareRevision(host: BenchHost, side: Installed): Promise<Revision> {
  const project = await createProject(side, host.login);
  project.write({
    'playbooks/site.ts': casePlaybook,
    'case.json': JSON.stringify({ name: 'file', body: 'run', input: { items: [] } }),
    'exports.mjs': `${importLibrary}\nconsole.log(Object.keys(k).join('\\n'));`,
  });
  await project.run('konverge site --check');
  const exported = new Set((await project.run('"$node" exports.mjs')).split('\n'));

  return {
    has: (name, benchCase) => 'command' in benchCase || exported.has(subjectOf(name)),
    measure: (name, benchCase, count) =>
      'command' in benchCase
        ? measureCommand(host, side, benchCase, listItems(count))
        : measureResources(host, project, name, benchCase, listItems(count)),
  };
}

/** Runs the case's bare commands in one SSH session, if it has any. */
export async function measureFloor(host: BenchHost, benchCase: Case, count: number): Promise<Cost | undefined> {
  if ('command' in benchCase || benchCase.bare === undefined) return undefined;
  const { bare } = benchCase;
  await prepareHost(host, benchCase, count);
  return host.measure(() => host.runScript(bare, count));
}
