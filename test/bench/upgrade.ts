// Benchmarks the commands that restart the control plane, on the lab's five hosts and in pairs with --against. It wipes the
// hosts before each run. With --against, it also compares `status` and a `site` without changes. See
// test/README.md.

import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { lab, labInventory, playbookArgs, runNode, type SiteRun, ssh } from '../e2e/site.ts';
import { withApiClient } from '../faults/api-client.ts';
import { type Applications, addApplications, awaitApplications } from '../faults/scenarios/applications.ts';
import { groups, hostNames, hosts, kubernetes, versionArgs } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { checkOut, median, root } from './comparison.ts';

const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    times: { type: 'string', default: '1' },
    'minor-only': { type: 'boolean', default: false },
  },
});

/** An API server writes these batches on time or when it exits, so one that is killed loses its last requests. */
const auditSeconds = 10;
const apiServerExtraArgs = {
  'audit-log-mode': 'batch',
  'audit-log-batch-max-size': '1000',
  'audit-log-batch-max-wait': `${auditSeconds}s`,
};
const vars = { security: { audit: true }, kubeadm: { ...overrides.kubeadm, apiServerExtraArgs } };
process.env['LAB_SHAPE'] = JSON.stringify({ ...groups, vars });

const install = ['site', ...versionArgs(kubernetes.previousMinor)];
const commands = {
  'minor upgrade': ['upgrade', ...versionArgs(kubernetes.previousPatch)],
  'patch upgrade': ['upgrade', ...versionArgs(kubernetes.default)],
  // A shorter lifetime makes every certificate due, also in releases without --force.
  renew: ['renew', '-e', 'certificates.validityDays=300'],
};

/** Each worker has a replica of both, so the drain of the second must wait for those of the first. */
const applications: Applications = {
  observer: 'mn01',
  databaseNodes: groups.workers,
  frontendNodes: groups.workers,
  startSeconds: 0,
};

/** Figures by the title of their row. */
type Sample = Map<string, number>;

const playEnd = z.object({ type: z.literal('play-end'), play: z.string(), ms: z.number() });

/** Runs a playbook of the checkout in `folder`, and prints its failures. */
function run(folder: string, [playbook, ...args]: readonly string[]): SiteRun {
  const result = runNode(playbookArgs(`playbooks/${playbook}.ts`, [...labInventory('shape'), ...args]), folder);
  if (result.code !== 0) console.error(`${playbook} failed`, result.stderr, JSON.stringify(result.failures));
  return result;
}

async function countUnaudited(ids: readonly string[]): Promise<number> {
  await sleep((auditSeconds + 2) * 1000);
  const read = 'cat /var/log/kubernetes/audit/*.log | grep dryRun=All | grep ResponseComplete | cut -c 1-200';
  const logs = groups.controlPlane.map((name) => ssh(name, read)).join('\n');
  return ids.filter((id) => !logs.includes(id)).length;
}

/** Alternates between two checkouts on one cluster, and prints the medians of seven pairs. */
function compareUnchanged(folder: string, otherFolder: string): void {
  for (const playbook of ['status', 'site']) {
    const args = playbookArgs(`playbooks/${playbook}.ts`, [...labInventory('shape'), ...install.slice(1)]);
    function time(cwd: string): number {
      const start = performance.now();
      const { status, stdout } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', maxBuffer: 1 << 28 });
      // `status` exits with 5 for a warning, such as that there is no backup.
      if ((status !== 0 && status !== 5) || stdout.includes('"status":"changed"'))
        throw new Error(`${playbook} changed a host or failed (exit ${status}):\n${stdout.slice(-4000)}`);
      return (performance.now() - start) / 1000;
    }
    const pairs = Array.from({ length: 7 }, () => [time(folder), time(otherFolder)] as const);
    const [now, before] = [median(pairs.map(([first]) => first)), median(pairs.map(([, second]) => second))];
    console.log(`${playbook}: ${now.toFixed(2)} s against ${before.toFixed(2)} s, ratio ${(now / before).toFixed(2)}`);
  }
}

/** Operates, with the checkout in `folder`, a new cluster that the checkout in `builder` has built. */
async function measure(name: string, folder: string, builder: string): Promise<Sample> {
  lab('reset', ...hostNames);
  for (const checkout of new Set([builder, folder])) {
    if (run(checkout, install).code !== 0) throw new Error('the cluster could not be built');
  }
  addApplications(applications);
  awaitApplications(applications);
  if (folder !== builder) compareUnchanged(folder, builder);
  const sample: Sample = new Map();
  const add = (row: string, amount: number) => sample.set(row, (sample.get(row) ?? 0) + amount);
  const slowAt = groups.controlPlane.map((node) => `https://${hosts[node].address}:6443`);
  const ids: string[] = [];
  for (const [title, command] of Object.entries(commands).slice(0, values['minor-only'] ? 1 : undefined)) {
    const { requests, failed, slowIds } = await withApiClient({ on: 'wn01', slowAt }, `${name}, ${title}`, () => {
      const { code, seconds, stdout } = run(folder, command);
      add(title, seconds);
      add('failed commands', code === 0 ? 0 : 1);
      const events = stdout.split('\n').filter((line) => line.startsWith('{'));
      const plays = events.flatMap((line) => playEnd.safeParse(JSON.parse(line)).data ?? []);
      for (const { play, ms } of plays) if (ms >= 5000) add(`${title}: ${play}`, ms / 1000);
    });
    add('requests', requests);
    add('failed requests', failed.length);
    ids.push(...slowIds);
  }
  add('answered slow requests', ids.length);
  add('of those, not in an audit log', await countUnaudited(ids));
  return sample;
}

const medianOf = (samples: readonly Sample[], row: string): number =>
  median(samples.map((sample) => sample.get(row) ?? 0));

const other = values.against === undefined ? undefined : { name: values.against, ...checkOut(values.against) };
const [current, baseline]: [Sample[], Sample[]] = [[], []];
try {
  for (let i = 0; i < Number(values.times); i++) {
    current.push(await measure('this', root, other?.folder ?? root));
    console.log(Object.fromEntries(current.at(-1) ?? []));
    if (other !== undefined) baseline.push(await measure(other.name, other.folder, other.folder));
  }
} finally {
  other?.remove();
}
const rows = new Set([...current, ...baseline].flatMap((sample) => [...sample.keys()]));
const formatRow = (row: string) => {
  const [now, before] = [medianOf(current, row), medianOf(baseline, row)];
  const ratio = row in commands && { ratio: Number((now / before).toFixed(2)) };
  return { this: Math.round(now), ...(other && { [other.name]: Math.round(before), ...ratio }) };
};
console.table(Object.fromEntries([...rows].map((row) => [row, formatRow(row)])));
const faults = ['failed commands', 'failed requests', 'of those, not in an audit log'];
process.exitCode = current.some((sample) => faults.some((row) => sample.get(row) !== 0)) ? 1 : 0;
