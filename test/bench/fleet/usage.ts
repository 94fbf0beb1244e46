import { subscribe } from 'node:diagnostics_channel';
import { writeFileSync } from 'node:fs';
import { watchTurns } from '../hundred/loop-watch.ts';

// Loaded before a program: at its end it writes down what it has used, by getrusage(2), and what held its event loop up since its
// first connection. Loading the program is one long turn.

const out = process.env['FLEET_USAGE_FILE'];
let watched: (() => number) | undefined;
subscribe('net.client.socket', () => {
  watched ??= watchTurns();
});
process.on('exit', () => {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  const held = watched?.() ?? 0;
  if (out !== undefined)
    writeFileSync(out, JSON.stringify({ cpu: (userCPUTime + systemCPUTime) / 1000, memory: maxRSS / 1024, held }));
});
