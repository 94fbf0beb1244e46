// Compares the joins and drains of 24 workers with those in a larger cluster, and with another revision.

import { checkOut } from '../comparison.ts';
import { measureWorkers } from './worker-cluster.ts';

const workers = 24;
const limits = { time: 0.4, growth: 1.5 };

async function run(title: string, nodes: number, checkout?: string) {
  const { join, drain, leastReady } = await measureWorkers(workers, nodes, checkout);
  const failure = [...join.messages, ...drain.messages].find((message) => !message.startsWith('note'));
  if (failure !== undefined) throw new Error(`${title}: ${failure}`);
  console.log(`${title}, ${nodes} Nodes: at least ${leastReady} of ${workers} replicas were Ready. For each worker:`);
  console.table({ join: join.perWorker, drain: drain.perWorker });
  console.log(`the drains took ${drain.figures.seconds} s, at load ${drain.figures.load}`);
  return { join, drain };
}

function checkRatio(what: string, ratio: number, limit: number): void {
  console.log(`${what}: ${ratio.toFixed(2)} × (at most ${limit})`);
  if (ratio > limit) process.exitCode = 1;
}

export async function benchmarkDrains(against: string | undefined): Promise<void> {
  const small = await run('this checkout', workers);
  const large = await run('this checkout', 10 * workers);
  for (const command of ['join', 'drain'] as const)
    for (const cost of ['calls', 'kB', 'CPU s'] as const) {
      const ratio = large[command].perWorker[cost] / small[command].perWorker[cost];
      checkRatio(`${cost} of a ${command} with ten times the Nodes`, ratio, limits.growth);
    }
  if (against === undefined) return;
  const { folder, remove } = checkOut(against);
  try {
    const { drain } = await run(against, workers, folder);
    checkRatio(
      `time of the drains against ${against}`,
      small.drain.figures.seconds / drain.figures.seconds,
      limits.time,
    );
  } finally {
    remove();
  }
}
