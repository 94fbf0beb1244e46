import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { beforeAll, describe, expect, it } from 'vitest';
import { createCollector } from '../../../lib/connection/shell/collector.ts';
import { buildFrame } from '../../../lib/connection/shell/frame.ts';
import { splitAtMarkers, splitLines } from '../../../lib/connection/shell/splitter.ts';
import type { CommandResult } from '../../../lib/resources/contract.ts';
import { bashProgram } from '../../support/shells.ts';
import { prepareMachine } from '../../support/sshd.ts';

beforeAll(() => prepareMachine(), 300_000);

const marker = '0123456789abcdef'.repeat(2);

/** Runs one frame in a real shell, the way a session does. */
function runFrame(shell: readonly string[], scripts: readonly string[], stdin?: Buffer, stream?: Buffer) {
  return new Promise<readonly (readonly [number, string, string])[]>((resolve, reject) => {
    const [command = 'sh', ...args] = shell;
    const child = spawn(command, args, { detached: true });
    const done = (results: readonly CommandResult[]): void => {
      child.stdin.end();
      resolve(results.map((result) => [result.code, String(result.stdout), String(result.stderr)]));
    };
    const collector = createCollector({
      marker,
      count: scripts.length,
      maxOutput: 1e6,
      onGo: () => child.stdin.write(stream),
      onDone: done,
      onError: reject,
    });
    child.stdout.on('data', collector.stdout);
    child.stderr.on('data', collector.stderr);
    child.on('close', () => reject(new Error('the shell ended')));
    const input =
      stream === undefined
        ? ({ kind: 'none' } as const)
        : ({ kind: 'stream', size: stream.length - marker.length - 1 } as const);
    child.stdin.write(buildFrame(marker, scripts, stdin === undefined ? input : { kind: 'inline', bytes: stdin }));
    if (stream !== undefined && !stream.toString().endsWith(`${marker}\n`)) setTimeout(() => child.stdin.end(), 200);
  });
}

/** Returns the chunks of stdout and of stderr as they arrived. */
async function readChunks([command = 'sh', ...args]: readonly string[], text: string): Promise<readonly string[][]> {
  const child = spawn(command, args);
  const outputs = [child.stdout, child.stderr].map((stream) => {
    const chunks: string[] = [];
    stream.on('data', (chunk) => chunks.push(String(chunk)));
    return chunks;
  });
  child.stdin.end(text);
  await once(child, 'close');
  return outputs;
}

describe.each([[['dash']], [[bashProgram(), '--posix']], [['busybox', 'sh']]])('a frame in %s', (shell) => {
  it('sends the output of scripts that share their pipes in one chunk per stream', async () => {
    const scripts = ['echo a; echo e >&2; sleep 0.2', 'if then', 'echo b; sleep 0.2; exit 7'];
    const [plain, shared] = await Promise.all([
      readChunks(shell, buildFrame(marker, scripts, { kind: 'none' })),
      readChunks(shell, buildFrame(marker, scripts, { kind: 'none' }, 'buffered')),
    ]);
    expect(plain[0]?.length).toBeGreaterThan(1);
    expect(shared[0]?.[0]?.split(`${marker}:cut;`)[0]).toBe(plain[0]?.join(''));
    expect(shared[1]?.[0]).toContain(`${marker}:cut;`);
  });

  it('isolates scripts, reads stdin, survives syntax errors', async () => {
    const scripts = ["cat; echo 'e' >&2", 'if then', 'exit 7', "printf '%s' \"it's\""];
    const results = await runFrame(shell, scripts, Buffer.from('in'));
    expect(results[0]).toEqual([0, 'in', 'e\n']);
    expect(results[1]?.[0]).toBeGreaterThan(0);
    expect(results.slice(2)).toEqual([
      [7, '', ''],
      [0, "it's", ''],
    ]);
  });

  it('consumes exactly the streamed stdin, even if the script reads only part of it', async () => {
    const bytes = Buffer.alloc(200_000, 'exit 9\n');
    const stream = Buffer.concat([bytes, Buffer.from(`${marker}\n`)]);
    expect(await runFrame(shell, ['wc -c'], undefined, stream)).toEqual([
      [0, expect.stringMatching(/^\s*200000\n$/), ''],
    ]);
    expect(await runFrame(shell, ['head -c 4; exit 5', 'echo b'], undefined, stream)).toEqual([
      [5, 'exit', ''],
      [0, 'b\n', ''],
    ]);
  });

  it('kills the command if streamed stdin is truncated', async () => {
    const truncated = Buffer.concat([Buffer.alloc(100_000, 'x'), Buffer.alloc(marker.length + 1, 'y')]);
    await expect(runFrame(shell, ['cat >/dev/null; echo whole'], undefined, truncated)).rejects.toThrow(
      'the shell ended',
    );
  });

  it('runs nothing if the frame is truncated', async () => {
    const text = buildFrame(marker, ['echo ran'], { kind: 'none' });
    const [command = 'sh', ...args] = shell;
    const output = await new Promise<string>((resolve) => {
      const child = spawn(command, args);
      let out = '';
      child.stdout.on('data', (chunk) => (out += String(chunk)));
      child.on('close', () => resolve(out));
      child.stdin.end(text.slice(0, -4));
    });
    expect(output).toBe('');
  });
});

describe('splitting', () => {
  const text = `out${marker}:0;${marker.slice(0, 30)}no mark${marker}:go;${marker}:12;tail${marker.slice(0, 5)}`;

  it.each([1, 2, 3, 31, 32, 33, 1000])('finds the markers in chunks of %i bytes', (size) => {
    const parts: string[] = [];
    let bytes = '';
    const feed = splitAtMarkers(marker, {
      onBytes: (part) => (bytes += part.toString()),
      onMarker: (suffix) => {
        parts.push(bytes, suffix);
        bytes = '';
      },
    });
    for (let at = 0; at < text.length; at += size) feed(Buffer.from(text.slice(at, at + size)));
    expect([...parts, bytes]).toEqual(['out', ':0', `${marker.slice(0, 30)}no mark`, ':go', '', ':12', 'tail']);
  });

  it('reassembles lines from chunks that split characters', () => {
    const lines: string[] = [];
    const { feed, flush } = splitLines((line) => lines.push(line));
    const bytes = Buffer.from('€uro\r\n\nzwölf\nrest');
    for (const byte of bytes) feed(Buffer.from([byte]));
    flush();
    flush();
    expect(lines).toEqual(['€uro', '', 'zwölf', 'rest']);
  });

  it('fails on a malformed marker', () => {
    const errors: string[] = [];
    const collector = createCollector({
      marker,
      count: 1,
      maxOutput: 10,
      onGo: () => undefined,
      onDone: () => errors.push('done'),
      onError: (error) => errors.push(error.code),
    });
    collector.stdout(Buffer.from(`${marker}:odd;`));
    collector.stdout(Buffer.from(`${marker}:0;`));
    expect(errors).toEqual(['ConnectionLost']);
  });
});
