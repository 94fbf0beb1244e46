// Compares HEAD with a git revision, in projects that have installed each package. The playbook has no Kubernetes and
// changes nothing, except with --changes and --forms.
// It needs root and an idle machine. The hosts are servers of sshd on 127.0.0.1; those two options reset hosts of the lab.
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { containerNames } from '../lab/layout.ts';
import { withOwnState } from '../support/own-state.ts';
import { prepareMachine, type Sshd, type SshdOptions, startSshd } from '../support/sshd.ts';
import { median } from './comparison.ts';
import { compareChanges } from './start/changes.ts';
import { compareForms } from './start/forms.ts';
import { type Pair, print, printRatio, repeat, seconds } from './start/pairs.ts';
import { type Installed, install, prepareAnsible, run, sshTrue, type Usage } from './start/programs.ts';
import { ansiblePlaybook, createFiles, resourceCount } from './start/workload.ts';

const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    times: { type: 'string', default: '9' },
    entries: { type: 'string', default: '5,50,500,2000' },
    ansible: { type: 'boolean', default: false },
    changes: { type: 'boolean', default: false },
    forms: { type: 'boolean', default: false },
    hosts: { type: 'string', default: 'en10,en11,en12,en13,en14' },
    tsc: { type: 'boolean', default: false },
    starts: { type: 'boolean', default: false },
  },
});
const { against } = values;
if (against === undefined)
  throw new Error(
    'usage: npm run bench:start -- --against REF [--times N] [--entries N,N] [--ansible] [--tsc] [--starts] [--changes] [--forms [--hosts NAME,NAME]]',
  );
const times = Number(values.times);
const labHosts = z.array(z.enum(containerNames)).parse(values.hosts.split(','));

const printPairs = (title: string, unit: string, pairs: readonly Pair<number>[], other = against): void =>
  printRatio(title, unit, pairs, other);

/** GNU time includes the CPU time of child processes, and reports the memory of the largest one. */
async function measureUsage(project: string, ...command: readonly string[]): Promise<Usage> {
  await run(project, 'time', '-o', 'usage', '-f', '%U %S %M', ...command);
  const [user, system, kilobytes] = readFileSync(join(project, 'usage'), 'utf8').split(' ');
  return { cpu: (Number(user) + Number(system)) * 1000, memory: Number(kilobytes) / 1024 };
}

/** Returns HEAD's median time. */
async function compareOnFiveHosts({ ours, theirs }: Pair<Installed>, hosts: Pair<readonly Sshd[]>): Promise<number> {
  // The first round fills the caches.
  const [, ...rounds] = await repeat(times + 1, async () => ({
    theirs: await seconds(() => theirs.playbook(hosts.theirs)),
    ours: await seconds(() => ours.playbook(hosts.ours)),
    ssh: await seconds(() => sshTrue(hosts.ours)),
  }));
  print(`${resourceCount} unchanged resources on five hosts, median of ${times} runs`);
  printPairs('time', 's', rounds);
  const withSsh = rounds.map((round) => ({ ours: round.ours, theirs: round.ssh }));
  printPairs('time', 's', withSsh, 'five parallel `ssh true`');
  return median(rounds.map((round) => round.ours));
}

async function compareAfterEdit({ ours, theirs }: Pair<Installed>, hosts: Pair<readonly Sshd[]>): Promise<void> {
  const pairs = await repeat(times, async () => {
    for (const side of [ours, theirs]) side.edit();
    return {
      theirs: await seconds(() => theirs.playbook(hosts.theirs)),
      ours: await seconds(() => ours.playbook(hosts.ours)),
    };
  });
  printPairs('time after an edit', 's', pairs);
}

const starts = [
  'npx konverge site',
  'npx tsx playbooks/site.ts',
  'node_modules/.bin/konverge site',
  'node playbooks/site.ts',
  'node_modules/.bin/konverge --help',
];

async function compareStarts({ ours, theirs }: Pair<Installed>, hosts: Pair<readonly Sshd[]>): Promise<void> {
  // These write the inventories, and fail if there is anything to change.
  await ours.playbook(hosts.ours);
  await theirs.playbook(hosts.theirs);
  print(`CPU time of each way to start, on five unchanged hosts, median of ${times} runs`);
  for (const command of starts) {
    const [, ...pairs] = await repeat(times + 1, async () => ({
      theirs: (await measureUsage(theirs.project, ...command.split(' '))).cpu / 1000,
      ours: (await measureUsage(ours.project, ...command.split(' '))).cpu / 1000,
    }));
    printPairs(command.replace('node_modules/.bin/', ''), 's', pairs);
  }
}

async function compareTsc({ ours, theirs }: Pair<Installed>): Promise<void> {
  const [ourTsc, theirTsc] = [await ours.prepareTsc(), await theirs.prepareTsc()];
  const [, ...pairs] = await repeat(times + 1, async () => ({
    theirs: await seconds(theirTsc),
    ours: await seconds(ourTsc),
  }));
  print(`tsc in a new cluster project, median of ${times} runs`);
  printPairs('time', 's', pairs);
}

async function prepareValidation(side: Installed): Promise<() => Promise<Usage>> {
  const project = side.createProject();
  await run(project, process.execPath, side.program, 'init', '.', '--plain');
  return () => {
    appendFileSync(join(project, 'playbooks/site.ts'), '// edited\n');
    return measureUsage(project, process.execPath, side.program, 'site', '--validate');
  };
}

async function compareValidation({ ours, theirs }: Pair<Installed>): Promise<void> {
  const [validateOurs, validateTheirs] = [await prepareValidation(ours), await prepareValidation(theirs)];
  const [, ...pairs] = await repeat(times + 1, async () => ({
    theirs: await validateTheirs(),
    ours: await validateOurs(),
  }));
  const select = (read: (usage: Usage) => number) =>
    pairs.map((pair) => ({ ours: read(pair.ours), theirs: read(pair.theirs) }));
  const [cpuSeconds, memory] = [select(({ cpu }) => cpu / 1000), select((usage) => usage.memory)];
  print(`site --validate after an edit of the plain starter, median of ${times} runs`);
  printPairs('CPU time', 's', cpuSeconds);
  printPairs('memory', 'MB', memory);
}

/** The entries share one server and therefore one lock, so they run with --check. */
async function compareControllers({ ours, theirs }: Pair<Installed>, server: Sshd): Promise<void> {
  const measure = async (count: number): Promise<Pair<Usage>> => {
    const hosts = Array.from({ length: count }, () => server);
    return { theirs: await theirs.playbook(hosts, '--check'), ours: await ours.playbook(hosts, '--check') };
  };
  await measure(2);
  let smallest: (Pair<number> & { readonly count: number }) | undefined;
  for (const count of values.entries.split(',').map(Number)) {
    // A long run varies less.
    const runs = Math.min(times, Math.ceil(250 / count));
    const pairs = await repeat(runs, () => measure(count));
    const select = (read: (usage: Usage, side: keyof Pair<Usage>) => number): readonly Pair<number>[] =>
      pairs.map((pair) => ({ ours: read(pair.ours, 'ours'), theirs: read(pair.theirs, 'theirs') }));
    const cpuSeconds = select(({ cpu }) => cpu / 1000);
    const memory = select((usage) => usage.memory);
    print(`The controller with ${count} inventory entries, ${runs === 1 ? 'one run' : `median of ${runs} runs`}`);
    printPairs('CPU time', 's', cpuSeconds);
    printPairs('memory', 'MB', memory);
    const base = smallest;
    if (base === undefined) {
      const medianCpu = (side: keyof Pair<Usage>): number => median(pairs.map((pair) => pair[side].cpu));
      smallest = { count, ours: medianCpu('ours'), theirs: medianCpu('theirs') };
    } else {
      const further = select(({ cpu }, side) => (cpu - base[side]) / (count - base.count));
      printPairs('CPU time per further entry', 'ms', further);
    }
  }
}

/** OpenSSH's default key exchanges and PAM, as in a distribution. They account for most of the time of `ssh true`. */
const distributionSettings = 'KexAlgorithms +curve25519-sha256\nUsePAM yes';

prepareMachine();
const work = mkdtempSync(join(tmpdir(), 'konverge-bench-'));
// tsx lists its cache in this folder at each start, and tests leave thousands of files in the usual one.
process.env['TMPDIR'] = work;
// Not in /tmp, because a path below a directory that all users can write to takes much longer to probe.
const files = mkdtempSync('/var/cache/konverge-bench-');
const servers: Sshd[] = [];

async function startServer(options: SshdOptions = {}): Promise<Sshd> {
  const server = await startSshd({ ...options, wrap: withOwnState });
  servers.push(server);
  return server;
}

async function compareWithoutChanges(packages: Pair<Installed>): Promise<void> {
  const startHosts = () => repeat(5, () => startServer({ config: distributionSettings }));
  // Each revision has its own hosts, because the first run after an earlier release does extra work.
  const hosts = { ours: await startHosts(), theirs: await startHosts() };
  if (values.starts) return compareStarts(packages, hosts);
  const ours = await compareOnFiveHosts(packages, hosts);
  await compareAfterEdit(packages, hosts);
  if (values.ansible) {
    // Gathering facts is one more task.
    const recap = `ok=${resourceCount + 1} +changed=0 `;
    const theirs = await seconds(prepareAnsible(hosts.ours, work, ansiblePlaybook(files), recap));
    printPairs('time', 's', [{ ours, theirs }], 'one run of ansible-playbook with pipelining');
  }
  if (values.tsc) await compareTsc(packages).then(() => compareValidation(packages));
  await compareControllers(packages, await startServer());
}

try {
  createFiles(files);
  const options = { work, files };
  const packages = { ours: await install('HEAD', options), theirs: await install(against, options) };
  if (values.changes) await compareChanges(packages, { work, against, times, ansible: values.ansible });
  else if (values.forms) await compareForms(packages, { work, against, times, hosts: labHosts });
  else await compareWithoutChanges(packages);
} finally {
  for (const server of servers) await server.remove();
  for (const folder of [work, files]) rmSync(folder, { recursive: true, force: true });
}
