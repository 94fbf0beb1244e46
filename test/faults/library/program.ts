// Runs in a folder that has installed the package and has the projects `a` and `b`. Prints what it has seen as JSON.
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from 'konverge';

const load = async (project: string) => (await import(`./${project}/site.ts`)).site;
const [a, b] = [await load('a'), await load('b')];

// Each command prints a line and then waits, so both runs are in the middle of a change when the first is aborted.
const controller = new AbortController();
const busy = new Set<string>();
const watch = (project: string) => (event: { type: string }) => {
  if (event.type === 'output' && busy.add(project).size === 2) controller.abort();
};
const [aborted, completed] = await Promise.all([
  run(a, { inventory: 'a', signal: controller.signal, graceSeconds: 0, onEvent: watch('a') }),
  run(b, { inventory: 'b', onEvent: watch('b') }),
]);

const samples = [];
let passed = 0;
for (let i = 1; i <= 200; i++) {
  if ((await run(b, { inventory: 'b' })).ok) passed += 1;
  if (i % 50 !== 0) continue;
  await sleep(1000);
  globalThis.gc?.();
  const { heapUsed } = process.memoryUsage();
  samples.push({
    heapUsed,
    files: readdirSync('/proc/self/fd').length,
    handles: process.getActiveResourcesInfo().length,
  });
}
process.stdout.write(JSON.stringify({ aborted, completed, passed, samples }));
