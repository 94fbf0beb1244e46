// Compares start-up with a git revision, in projects that have installed each package: a playbook of 40 resources without
// Kubernetes that changes nothing on the lab's five hosts, and tsc in a new cluster project. The lab must be up.
// The first run writes /srv/bench and /etc/motd on the hosts.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { hostEntry } from '../lab/host-entry.ts';
import { hostNames } from '../lab/layout.ts';
import { checkOut, median } from './comparison.ts';

const { values } = parseArgs({ options: { against: { type: 'string' }, times: { type: 'string', default: '9' } } });
if (values.against === undefined) throw new Error('usage: npm run bench:start -- --against REF [--times N]');

const hosts = Object.fromEntries(hostNames.map((name) => [name, { ...hostEntry(name), vars: {} }]));
const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.looseObject({})),
  hosts: ${JSON.stringify(hosts)},
  groups: { web: ${JSON.stringify(hostNames)} },
});
`;
const playbook = `import { directory, file, line, main, pkg, play, playbook, service, symlink, tasks } from 'konverge';
const resources = [0, 1, 2, 3, 4, 5, 6, 7, 8].flatMap((i) => [
  directory(\`/srv/bench/\${i}\`),
  file(\`/srv/bench/\${i}/config\`, { content: \`port = \${i}\\n\` }),
  symlink(\`/srv/bench/\${i}/link\`, 'config'),
  line('/etc/motd', { line: \`key\${i} = on\` }),
]);
export const site = playbook('site', ({ all }) => [
  play('Configure', all, [
    tasks('bench', ({ ensure }) =>
      ensure(pkg('curl'), pkg('openssl'), pkg('tar'), service('ssh', { running: true }), ...resources),
    ),
  ]),
]);
await main(import.meta, site);
`;

const run = (cwd: string, program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

const work = mkdtempSync(join(tmpdir(), 'konverge-bench-'));

/** Packs a commit, and returns the commands to measure. */
function prepare(commit: string): Readonly<Record<'playbook' | 'tsc', () => string>> {
  const folder = mkdtempSync(join(work, 'package-'));
  const checkout = checkOut(commit);
  const archive = run(checkout.folder, 'npm', 'pack', '--silent', '--pack-destination', folder).trim();
  checkout.remove();
  const createProject = (name: string, ...flags: readonly string[]): string => {
    const project = join(folder, name);
    mkdirSync(project);
    run(project, 'npm', 'install', '--prefix', '.', join(folder, archive));
    run(project, 'npx', 'konverge', 'init', ...flags, '.');
    run(project, 'npm', 'install');
    return project;
  };
  const [plain, cluster] = [createProject('plain', '--plain'), createProject('cluster')];
  writeFileSync(join(plain, 'hosts.ts'), inventory);
  writeFileSync(join(plain, 'playbooks/site.ts'), playbook);
  return {
    playbook: () => run(plain, 'node_modules/.bin/konverge', 'site'),
    tsc: () => run(cluster, 'node_modules/.bin/tsc'),
  };
}

function seconds(command: () => string): number {
  const startedAt = performance.now();
  command();
  return (performance.now() - startedAt) / 1000;
}

try {
  const [current, baseline] = [prepare('HEAD'), prepare(values.against)];
  for (const name of ['playbook', 'tsc'] as const) {
    // The first pair converges the hosts and fills the caches.
    const [, ...pairs] = Array.from({ length: Number(values.times) + 1 }, () => ({
      theirs: seconds(baseline[name]),
      ours: seconds(current[name]),
    }));
    const format = (select: (pair: (typeof pairs)[number]) => number): string => median(pairs.map(select)).toFixed(2);
    process.stdout.write(
      `${name}: HEAD ${format(({ ours }) => ours)} s, ${values.against} ${format(({ theirs }) => theirs)} s, ratio ${format(({ ours, theirs }) => ours / theirs)}\n`,
    );
  }
} finally {
  rmSync(work, { recursive: true, force: true });
}
