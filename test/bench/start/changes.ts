// Compares runs that write files, over a slow link, and the validation after an edit.
import { once } from 'node:events';
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import { recapRow } from '../../e2e/site.ts';
import type { Sshd } from '../../support/sshd.ts';
import { median } from '../comparison.ts';
import { type Pair, print, printRatio, repeat, seconds } from './pairs.ts';
import { type Installed, prepareAnsible, run, toEntry } from './programs.ts';

const roundTripMs = 80;
const numbers = Array.from({ length: 150 }, (_, i) => i);

interface Options {
  readonly work: string;
  readonly files: string;
  readonly against: string;
  readonly times: number;
  readonly ansible: boolean;
}

function forwardLater(from: Socket, to: Socket): void {
  from.on('data', (chunk) => setTimeout(() => to.write(chunk), roundTripMs / 2));
  from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2));
  from.on('error', () => to.destroy());
}

async function behindSlowLink(server: Sshd): Promise<Sshd> {
  const link = createServer({ noDelay: true }, (client) => {
    const target = connect({ host: '127.0.0.1', port: server.port, noDelay: true });
    forwardLater(client, target);
    forwardLater(target, client);
  });
  await once(link.listen(0, '127.0.0.1').unref(), 'listening');
  const { port } = z.object({ port: z.number() }).parse(link.address());
  appendFileSync(server.knownHosts, `\n[127.0.0.1]:${port} ${server.hostKey}\n`);
  return { ...server, port };
}

/** The CPU time of the sessions that have ended: `cutime` and `cstime` of proc(5). */
async function readHostSeconds(server: Sshd): Promise<number> {
  while (server.sessions().length > 0) await pause(50);
  const [user, system] = readFileSync(`/proc/${server.pid}/stat`, 'utf8').split(' ').slice(15, 17);
  return (Number(user) + Number(system)) / 100;
}

const playbook = (folder: string): string => `
import { file, main, play, playbook, tasks } from 'konverge';
const write = tasks('bench', ({ ensure }) =>
  ensure(${JSON.stringify(numbers)}.map((i) => file(\`${folder}/\${i}\`, { content: \`port = \${i}\\n\` }))),
);
export const site = playbook('site', ({ all }) => [play('Write files', all, [write])]);
await main(import.meta, site);
`;

async function runPlaybook({ plain, program }: Installed, host: Sshd, expectedChanges: number) {
  const [cpuBefore, startedAt] = [await readHostSeconds(host), performance.now()];
  const output = await run(plain, process.execPath, program, 'site', '--json');
  const time = (performance.now() - startedAt) / 1000;
  const end = z.object({ recap: z.tuple([recapRow.extend({ changed: z.literal(expectedChanges) })]) });
  const [{ trips }] = end.parse(JSON.parse(output.trim().split('\n').at(-1) ?? '')).recap;
  return { time, trips, cpu: (await readHostSeconds(host)) - cpuBefore };
}

/** GNU time includes the compiler's CPU time, and reports the memory of the largest process. */
async function prepareValidation(side: Installed) {
  const project = side.createProject();
  await run(project, process.execPath, side.program, 'init', '.', '--plain');
  return async () => {
    appendFileSync(join(project, 'playbooks/site.ts'), '// edited\n');
    await run(project, 'time', '-o', 'usage', '-f', '%U %S %M', process.execPath, side.program, 'site', '--validate');
    const [user, system, kilobytes] = readFileSync(join(project, 'usage'), 'utf8').split(' ');
    return { cpu: Number(user) + Number(system), memory: Number(kilobytes) / 1024 };
  };
}

const units = { time: 's', trips: 'round trips', cpu: 's', memory: 'MB' };

export async function compareChanges(packages: Pair<Installed>, server: Sshd, options: Options): Promise<void> {
  /** Returns HEAD's results. The first round only fills the caches. */
  async function compare<T extends Record<string, number>>(
    title: string,
    measure: (side: keyof Pair<T>) => Promise<T>,
  ) {
    const [, ...pairs] = await repeat(options.times + 1, async () => ({
      theirs: await measure('theirs'),
      ours: await measure('ours'),
    }));
    print(`${title}, median of ${options.times} runs`);
    for (const [key, unit] of Object.entries(units).filter(([name]) => pairs[0]?.ours[name] !== undefined)) {
      const values = pairs.map(({ ours, theirs }) => ({ ours: Number(ours[key]), theirs: Number(theirs[key]) }));
      printRatio(key, unit, values, options.against);
    }
    return pairs.map(({ ours }) => ours);
  }
  const [host, folder] = [await behindSlowLink(server), join(options.files, 'new')];
  function removeFiles(): void {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
  }
  for (const { plain } of [packages.ours, packages.theirs]) {
    writeFileSync(join(plain, 'hosts.json'), JSON.stringify(Object.fromEntries([toEntry(host, 0)])));
    writeFileSync(join(plain, 'playbooks/site.ts'), playbook(folder));
  }
  const firstRuns = await compare(`${numbers.length} new files at ${roundTripMs} ms (cpu: the host's)`, (side) => {
    removeFiles();
    return runPlaybook(packages[side], host, numbers.length);
  });
  await compare('The first of them has changed', (side) => {
    writeFileSync(join(folder, '0'), 'edited\n');
    return runPlaybook(packages[side], host, 1);
  });
  const validations = {
    ours: await prepareValidation(packages.ours),
    theirs: await prepareValidation(packages.theirs),
  };
  await compare('site --validate after an edit of the plain starter', (side) => validations[side]());
  if (!options.ansible) return;
  removeFiles();
  const tasks = numbers.map((i) => ({ copy: { dest: `${folder}/${i}`, content: `port = ${i}\n`, mode: '0644' } }));
  const plays = JSON.stringify([{ hosts: 'all', tasks }]);
  const theirs = await seconds(prepareAnsible([host], options.work, plays, `changed=${numbers.length} `));
  const ours = median(firstRuns.map(({ time }) => time));
  printRatio('time for the new files', 's', [{ ours, theirs }], 'one run of ansible-playbook with pipelining');
}
