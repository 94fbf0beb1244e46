import { describe, expect, it, onTestFinished } from 'vitest';
import { connectLocal } from '../../../lib/connection/index.ts';
import { batchable } from '../../../lib/script/batch.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';

/** Says each word; nothing can be told apart when there is a `?` among them, and with `bad` all fail. */
const say = batchable<{ readonly word: string }>(
  ({ word }) => sh`[ ${word} != bad ] || exit 3; echo ${word}`,
  (all) => ({
    script: sh`for each in ${all.map(({ word }) => word)}; do [ "$each" != bad ] || exit 4; echo "$each!"; done`,
    answers: (out) => {
      const lines = out.toString().trimEnd().split('\n');
      return lines.some((line) => line.startsWith('?')) ? undefined : lines.map((line) => Buffer.from(line));
    },
  }),
);

async function asked(...scripts: readonly Script[]) {
  const session = await connectLocal();
  onTestFinished(() => session.close());
  const results = await session.run(scripts, { repeatable: true });
  return { told: results.map(({ code, stdout }) => `${code} ${stdout.toString().trim()}`), trips: session.trips };
}

describe('questions of one kind', () => {
  it('are one script, in one trip; each has its own answer', async () => {
    const counted = batchable<object>(
      () => sh`echo one`,
      (all) => ({ script: sh`echo ${all.length}`, answers: (out) => all.map(() => out) }),
    );
    const scripts = [counted({}), sh`echo alone`, say({ word: 'a' }), counted({}), counted({}), say({ word: 'b' })];
    expect(await asked(...scripts)).toEqual({ told: ['0 3', '0 alone', '0 a!', '0 3', '0 3', '0 b!'], trips: 1 });
    expect(await asked(counted({}), say({ word: 'a' }))).toEqual({ told: ['0 one', '0 a'], trips: 1 });
  });

  it('are asked alone where one of them fails, or the answer cannot be taken apart', async () => {
    const failing = await asked(say({ word: 'a' }), say({ word: 'bad' }), sh`echo once`);
    expect(failing).toEqual({ told: ['0 a', '3 ', '0 once'], trips: 2 });
    expect(await asked(say({ word: '?' }), say({ word: 'b' }))).toEqual({ told: ['0 ?', '0 b'], trips: 2 });
  });
});
