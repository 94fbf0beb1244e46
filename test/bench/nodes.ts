// Benchmarks the cluster-wide reads, or with `drains` the joins and drains of workers, against a real API server with
// simulated Nodes. It needs root and GNU time. See docs/reference/performance.md.
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { startApiServer } from '../support/api-server.ts';
import { benchmarkDrains } from './nodes/drains.ts';
import { fillCluster } from './nodes/fill.ts';
import { measure } from './nodes/measure.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    nodes: { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '300' },
    against: { type: 'string' },
  },
});
const { nodes, seconds } = z
  .object({ nodes: z.coerce.number().int().min(10).max(3000), seconds: z.coerce.number().positive() })
  .parse(values);
const limits = { seconds: 30, megabytes: 500 };

async function benchmarkReads(): Promise<void> {
  const server = await startApiServer({ labEtcd: true });
  try {
    console.log(`${nodes} workers and ${await fillCluster(server, nodes)} pods`);
    for (const command of positionals.length > 0 ? positionals : ['status', 'verify', 'upgrade']) {
      const { figures, messages } = await measure(server, command, nodes, seconds);
      console.log(command, figures, messages);
      const hasFailed = messages.some((message) => /^(?:failed|error|stopped)/.test(message));
      if (hasFailed || figures.seconds > limits.seconds || figures['controller MB'] > limits.megabytes)
        process.exitCode = 1;
    }
  } finally {
    await server.stop();
  }
}

if (positionals.join(' ') === 'drains') await benchmarkDrains(values.against);
else if (values.against === undefined) await benchmarkReads();
else throw new Error('only the drains are compared: npm run bench:nodes -- drains --against REF');
