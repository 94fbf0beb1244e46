import { describe, expect, it, onTestFinished } from 'vitest';
import { connectLocal } from '../../../lib/connection/index.ts';
import { batchable } from '../../../lib/script/batch.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';

/** Echoes a word. A batch cannot be split if a word starts with `?`, and fails if a word is `bad`. */
const echo = batchable<{ readonly word: string }>(
  ({ word }) => sh`[ ${word} != bad ] || exit 3; echo ${word}`,
  (all) => ({
    script: sh`for each in ${all.map(({ word }) => word)}; do [ "$each" != bad ] || exit 4; echo "$each!"; done`,
    answers: (out) => {
      const lines = out.toString().trimEnd().split('\n');
      return lines.some((line) => line.startsWith('?')) ? undefined : lines.map((line) => Buffer.from(line));
    },
  }),
);

async function runProbes(...scripts: readonly Script[]) {
  const session = await connectLocal();
  onTestFinished(() => session.close());
  const outputs = await session.run(scripts, { repeatable: true });
  return { results: outputs.map(({ code, stdout }) => `${code} ${stdout.toString().trim()}`), trips: session.trips };
}

describe('probes of the same kind', () => {
  it('run as one script in one round trip, with a result each', async () => {
    const counted = batchable<object>(
      () => sh`echo one`,
      (all) => ({ script: sh`echo ${all.length}`, answers: (out) => all.map(() => out) }),
    );
    const scripts = [counted({}), sh`echo alone`, echo({ word: 'a' }), counted({}), counted({}), echo({ word: 'b' })];
    expect(await runProbes(...scripts)).toEqual({
      results: ['0 3', '0 alone', '0 a!', '0 3', '0 3', '0 b!'],
      trips: 1,
    });
    expect(await runProbes(counted({}), echo({ word: 'a' }))).toEqual({ results: ['0 one', '0 a'], trips: 1 });
  });

  it('are rerun individually if the batch fails or its output cannot be split', async () => {
    const failing = await runProbes(echo({ word: 'a' }), echo({ word: 'bad' }), sh`echo once`);
    expect(failing).toEqual({ results: ['0 a', '3 ', '0 once'], trips: 2 });
    expect(await runProbes(echo({ word: '?' }), echo({ word: 'b' }))).toEqual({ results: ['0 ?', '0 b'], trips: 2 });
  });
});
