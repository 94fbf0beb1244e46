import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { waitUntil } from '../../e2e/leaving.ts';
import { mirror, stateDir } from '../../lab/layout.ts';
import { inMirrorNetwork } from '../air-gap.ts';

const portOffset = 10_000;
const log = join(stateDir, 'unreliable-mirror.log');

interface Options {
  /** The addresses whose requests go through the proxy. */
  readonly clients: readonly string[];
  readonly seed: number;
  /** The paths that get a 404. */
  readonly missing?: RegExp;
}

/** Puts proxy.ts between some hosts and the lab's mirror, until the test ends. */
export async function startUnreliableMirror({ clients, seed, missing }: Options) {
  const enter = await inMirrorNetwork();
  function redirect(action: '-I' | '-D'): void {
    for (const port of [mirror.port, mirror.registryPort]) {
      const rule = `PREROUTING -s ${clients.join(',')} -p tcp --dport ${port} -j REDIRECT --to-ports ${port + portOffset}`;
      execFileSync('nsenter', [...enter, 'iptables', '-t', 'nat', action, ...rule.split(' ')]);
    }
  }
  const node = [process.execPath, '--import', 'tsx', join(import.meta.dirname, 'proxy.ts')];
  const args = [`${seed}`, `${portOffset}`, ...(missing === undefined ? [] : [missing.source])];
  const output = openSync(log, 'w');
  const proxy = spawn('nsenter', [...enter, ...node, ...args], { stdio: ['ignore', output, 'inherit'] });
  const exited = once(proxy, 'exit');
  closeSync(output);
  onTestFinished(async () => {
    proxy.kill();
    await exited;
    redirect('-D');
  });
  redirect('-I');
  await waitUntil('the proxy listens', 60, () => readFileSync(log, 'utf8').startsWith('listening'));
  return {
    /** Returns `ANSWER PATH` for each request so far. */
    requests: () => readFileSync(log, 'utf8').trim().split('\n').slice(1),
    /** From now on, every connection of the clients is refused. */
    stop: () => proxy.kill(),
  };
}
