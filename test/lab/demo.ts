import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { delegateToImage } from '../image/image.ts';
import { logProgress } from './artefact.ts';
import { up } from './cli.ts';
import { resetHosts } from './containers.ts';
import { cacheDir, hostNames } from './layout.ts';
import { withLock } from './lock.ts';
import { requireMachine } from './requirements.ts';
import { quickStart } from './shape.ts';
import { callWorkload } from './workload.ts';

/** Runs the README's quick start on five fresh lab hosts in two subnets, then a pod-to-pod request. Arguments are passed to `site`. */

delegateToImage(['npm', 'run', 'demo', '--', ...process.argv.slice(2)]);
requireMachine('npm run demo');
process.env['KONVERGE_LAB_ROUTED'] = quickStart.routed.join(',');
await withLock(async () => {
  await up(hostNames);
  await resetHosts(hostNames);
});

// Imported only now: the overrides are read from the lock file that `up` writes.
const { createProject, kubectl, pack } = await import('./quick-start.ts');

const folder = join(cacheDir, 'demo');
const project = join(folder, 'my-cluster');

function konverge(...args: readonly string[]): void {
  logProgress(`npx konverge ${args.join(' ')}`);
  execFileSync('npx', ['konverge', ...args], { cwd: project, stdio: 'inherit' });
}

rmSync(folder, { recursive: true, force: true });
logProgress(`packing konverge, installing it in ${project}, and running konverge init`);
createProject(project, pack(folder), quickStart);
konverge('site', ...process.argv.slice(2));
konverge('kubeconfig');
console.log(kubectl(project, ['get', 'nodes', '-o', 'wide']));
logProgress('a pod on worker1 requests http://web, a Service in front of a pod on worker2');
console.log(callWorkload((args, input) => kubectl(project, args, input), { from: 'worker1', to: 'worker2' }));
