import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { buildFrame, type FrameInput, streamTrailer } from '../../../lib/connection/shell/frame.ts';
import { createOutputCopy, parseOutputCopy } from '../../../lib/connection/shell/output-copy.ts';
import { createMarker } from '../../../lib/script/marker.ts';
import { sh, verbatimScript } from '../../../lib/script/sh.ts';
import { runOn, type Shell, shells, tempDir } from '../../support/resource-harness.ts';

/** Runs the script in a frame whose two streams go to `reader`. Returns what that prints, and the copy. */
async function runCopied(shell: Shell, script: string, reader: string, input = '') {
  const marker = createMarker();
  const copy = createOutputCopy(`${await tempDir()}/lock`);
  const stdin: FrameInput = input === '' ? { kind: 'none' } : { kind: 'stream', size: input.length };
  const frame = buildFrame(marker, [script], stdin, 'live', { drainSeconds: 60, copyTo: copy.files });
  const piped = sh`{ ${verbatimScript(frame)} } 2>&1 | ${verbatimScript(reader)}`;
  const { stdout } = await runOn(shell, piped, {}, input + streamTrailer(marker));
  const found = parseOutputCopy(await runOn(shell, copy.print), marker, 3);
  return { forwarded: stdout.toString().trim(), copy: found && [found.stdout, found.stderr].map(String) };
}

describe.each(shells)('under %s', (shell) => {
  test('the copy is complete if the connection ends while the script prints', async () => {
    const { forwarded, copy } = await runCopied(shell, 'seq 100000; printf end >&2; exit 3', 'head -n 1');
    expect(forwarded).toBe('1');
    expect(copy).toEqual([`${Array.from({ length: 100_000 }, (_, i) => i + 1).join('\n')}\n`, 'end']);
  });

  test('the copy has only the output of a script with a streamed input', async () => {
    expect((await runCopied(shell, 'cat; exit 3', 'cat', 'input')).copy).toEqual(['input', '']);
  });

  test('an output that is too large for a copy is still forwarded', async () => {
    // The reader counts characters, because the last line of stderr can arrive in the middle of a line of stdout.
    const result = await runCopied(shell, `yes ${'Y'.repeat(99)} | head -n 90000; exit 3`, 'tr -cd Y | wc -c');
    expect(result).toEqual({ forwarded: String(99 * 90_000), copy: undefined });
  });
});

test('a copy that is cut anywhere gives the whole output or none', async () => {
  const marker = createMarker();
  const property = fc.property(fc.uint8Array(), fc.nat(200), (bytes, length) => {
    const whole = Buffer.concat([bytes, Buffer.from(`${marker}:10;`)]);
    const found = parseOutputCopy({ stdout: whole.subarray(0, length), stderr: Buffer.from(`${marker};`) }, marker, 10);
    expect(found?.stdout).toEqual(length < whole.length ? undefined : Buffer.from(bytes));
  });
  await fc.assert(property, { seed: 1 });
});
