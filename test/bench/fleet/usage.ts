import { subscribe } from 'node:diagnostics_channel';
import { writeFileSync } from 'node:fs';
import { watchTurns } from '../hundred/loop-watch.ts';

// Preloaded with --import. On exit, writes the getrusage(2) figures and the longest event loop iteration. Iterations are
// measured from the first connection, because startup is one long iteration.

const out = process.env['FLEET_USAGE_FILE'];
let longestTurn: (() => number) | undefined;
subscribe('net.client.socket', () => {
  longestTurn ??= watchTurns();
});
process.on('exit', () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  const held = longestTurn?.() ?? 0;
  if (out !== undefined)
    writeFileSync(out, JSON.stringify({ cpu: (userCPUTime + systemCPUTime) / 1000, memory: maxRSS / 1024, held }));
});
