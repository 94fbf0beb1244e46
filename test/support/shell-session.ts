import { spawnSync } from 'node:child_process';
import type { RunOptions, Session } from '../../lib/connection/session.ts';
import { connectionLost } from '../../lib/core/errors.ts';
import type { CommandResult } from '../../lib/resources/contract.ts';
import type { Script } from '../../lib/script/sh.ts';
import { collectScripts } from './collect-scripts.ts';

export interface ShellSession extends Session {
  /** The scripts that were sent, one array per round trip. */
  readonly sent: string[][];
  /** Drops the connection in the next round trip, `before` or `after` the scripts run. */
  cut: 'before' | 'after' | undefined;
}

/** A stub Session that runs each script in a local sh, without a connection. */
export function shellSession(host = 'here'): ShellSession {
  const sent: string[][] = [];
  return {
    host,
    sent,
    cut: undefined,
    get trips() {
      return sent.length;
    },
    run(scripts: readonly Script[], options: RunOptions = {}): Promise<readonly CommandResult[]> {
      const { cut } = this;
      this.cut = undefined;
      sent.push(scripts.map((script) => script.text));
      collectScripts(scripts, options.stdin);
      if (cut === 'before') return Promise.reject(connectionLost('cut'));
      const { stdin } = options;
      if (stdin !== undefined && !Buffer.isBuffer(stdin)) throw new Error('this stub cannot stream its input');
      const results = scripts.map((script, i) => runLocally(script, i === 0 ? stdin : undefined));
      return cut === 'after' ? Promise.reject(connectionLost('cut')) : Promise.resolve(results);
    },
    upload: () => Promise.reject(new Error('the stub session does not support uploads')),
    lock: () => Promise.resolve(),
    interrupt: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

function runLocally(script: Script, stdin: Buffer | undefined): CommandResult {
  const result = spawnSync('sh', ['-c', script.text], { input: stdin ?? '' });
  return { code: result.status ?? 255, stdout: result.stdout, stderr: result.stderr, ms: 1 };
}
