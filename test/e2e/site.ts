import { spawnSync } from 'node:child_process';
import { z } from 'zod';
import { sshArguments } from '../lab/identity.ts';
import type { AnyHostName } from '../lab/layout.ts';

/** Running konverge and the lab's own commands as an operator would: as programs, from the outside. */

const change = z.looseObject({
  path: z.string(),
  from: z.string().optional(),
  to: z.string().optional(),
  dependsOn: z.string().optional(),
});

export const resourceEvent = z.looseObject({
  type: z.literal('resource'),
  host: z.string(),
  role: z.string(),
  on: z.string().optional(),
  kind: z.string(),
  id: z.string(),
  status: z.enum(['ok', 'changed', 'would-change', 'failed']),
  changes: z.array(change),
});

export const recapRow = z.looseObject({
  host: z.string(),
  ok: z.number(),
  changed: z.number(),
  failed: z.number(),
  unreachable: z.boolean(),
  skipped: z.number(),
  trips: z.number(),
});

const anyEvent = z.looseObject({ type: z.string() });
const runEnd = z.looseObject({ type: z.literal('run-end'), recap: z.array(recapRow), exitCode: z.number() });
export const failure = z.looseObject({
  type: z.literal('host-failed'),
  host: z.string(),
  error: z.looseObject({ code: z.string(), message: z.string() }),
});

export interface SiteRun {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  readonly seconds: number;
  readonly resources: readonly z.infer<typeof resourceEvent>[];
  readonly recap: readonly z.infer<typeof recapRow>[];
  readonly failures: readonly z.infer<typeof failure>[];
}

export const inventoryFile = 'test/lab/hosts.ts';
export const env = (): NodeJS.ProcessEnv => ({ ...process.env, NO_COLOR: '1' });

/** What Node is started with for a playbook against the lab, its events on stdout. */
export function wordsOf(file: string, args: readonly string[]): readonly string[] {
  const inventory = args.includes('--inventory') ? [] : ['--inventory', inventoryFile];
  return ['--import', 'tsx', file, ...inventory, '--json', ...args];
}

/** A playbook against the lab, its events read. */
export function playbook(file: string, ...args: readonly string[]): SiteRun {
  const began = performance.now();
  const done = spawnSync(process.execPath, wordsOf(file, args), { encoding: 'utf8', env: env(), maxBuffer: 1 << 28 });
  return read(done.status, done.stdout, done.stderr, (performance.now() - began) / 1000);
}

export const site = (...args: readonly string[]): SiteRun => playbook('playbooks/site.ts', ...args);

function read(code: number | null, stdout: string, stderr: string, seconds: number): SiteRun {
  const events = stdout
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => anyEvent.parse(JSON.parse(line)));
  const of = <S extends z.ZodType>(type: string, schema: S): z.output<S>[] =>
    events.filter((event) => event.type === type).map((event) => schema.parse(event));
  return {
    code,
    stdout,
    stderr,
    seconds,
    resources: of('resource', resourceEvent),
    recap: of('run-end', runEnd)[0]?.recap ?? [],
    failures: of('host-failed', failure),
  };
}

/** `mn01 chrony file /etc/chrony/chrony.conf` of everything that was changed, or would be; sorted. */
export const changed = (run: SiteRun): readonly string[] => named(acted(run));

/** What a `--check` says for sure, and what it says to depend on something that comes before; named as by `changed`. */
export function told(check: SiteRun): { readonly certain: readonly string[]; readonly dependent: readonly string[] } {
  const isDependent = ({ changes }: ResourceEvent): boolean =>
    changes.every(({ dependsOn }) => dependsOn !== undefined);
  const all = acted(check);
  return {
    certain: named(all.filter((event) => !isDependent(event))),
    dependent: named(all.filter(isDependent)),
  };
}

export type ResourceEvent = z.infer<typeof resourceEvent>;

const acted = ({ resources }: SiteRun): readonly ResourceEvent[] =>
  resources.filter(({ status }) => status === 'changed' || status === 'would-change');

const named = (events: readonly ResourceEvent[]): readonly string[] => events.map(nameOf).toSorted();

export const nameOf = (event: ResourceEvent): string =>
  `${event.on ?? event.host} ${event.role} ${event.kind} ${event.id}`;

/** Arguments that take another inventory of the lab: one of test/lab/variants. */
export const labInventory = (name: string): readonly string[] => ['--inventory', `test/lab/variants/${name}.ts`];

/** The plays of site.ts, in order. */
export function playNames(): readonly string[] {
  const words = ['--import', 'tsx', 'playbooks/site.ts', '--inventory', inventoryFile, '--list-tasks'];
  const listed = spawnSync(process.execPath, words, { encoding: 'utf8', env: env() }).stdout;
  return [...listed.matchAll(/^ {2}\d+\. (.*?)(?:, serial .*)?$/gm)].map((match) => match[1] ?? '');
}

/** The lab's own command line. @throws when it fails */
export function lab(...words: readonly string[]): string {
  const done = spawnSync(process.execPath, ['--import', 'tsx', 'test/lab/cli.ts', ...words], {
    encoding: 'utf8',
    env: env(),
  });
  if (done.status !== 0) throw new Error(`lab ${words.join(' ')}: ${done.stderr}${done.stdout}`);
  return done.stdout;
}

/** What a command on a host prints that reads `input`; run by the system's own ssh, not by konverge. @throws when it fails */
export function on(host: AnyHostName, command: string, input: string | Buffer = ''): string {
  const done = spawnSync('ssh', [...sshArguments(host), command], { encoding: 'utf8', input });
  if (done.status !== 0) throw new Error(`${host}: ${command}: exit ${done.status}: ${done.stderr}${done.stdout}`);
  return done.stdout.trim();
}
