import { existsSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { connectLocal } from '../../../lib/connection/index.ts';
import { ensureAll } from '../../../lib/engine/ensure.ts';
import { type AnyResource, command, output, type Script, sh } from '../../../lib/index.ts';
import { tempDir } from '../../support/resource-harness.ts';

async function ensure(...resources: AnyResource[]) {
  const session = await connectLocal({ maxOutput: 10_000 });
  onTestFinished(() => session.close());
  const notes: string[] = [];
  const ignore = () => undefined;
  const context = {
    session,
    check: false,
    probe: (scripts: readonly Script[]) => session.run(scripts, { repeatable: true }),
    beforeApply: async () => undefined,
    afterApply: ignore,
    changed: new Set<AnyResource>(),
    throwIfInterrupted: ignore,
    assertPlanned: ignore,
    report: ignore,
    reportOutput: ignore,
    note: (text: string) => notes.push(text),
  };
  return { outcomes: await ensureAll(context, resources), notes };
}

it('names each script whose process still holds its output', async () => {
  const dir = await tempDir();
  const start = sh`while [ -d ${dir} ]; do echo junk; echo junk >&2; sleep 0.02; done &`;
  const { outcomes, notes } = await ensure(
    command('start', { run: sh`${start} : >${dir}/done`, unless: sh`sleep 0.1; test -e ${dir}/done` }),
    command('other', { run: sh`false`, unless: start }),
    output('later', { run: sh`sleep 0.1; echo abc`, parse: String }),
  );
  expect(outcomes.map(({ status }) => status)).toEqual(['changed', 'ok', 'changed']);
  expect(outcomes[2]?.out).toBe('abc\n');
  expect(notes).toEqual([
    expect.stringMatching(/^the check of command other left \S+ \(process \d+\) running.*systemd unit$/),
    expect.stringMatching(/^start left /),
  ]);
});

it('a command may exceed the output limit, unless its stdout is the result', async () => {
  const dir = await tempDir();
  const printThenTouch = (name: string) => sh`seq 10000; : >${dir}/${name}`;
  const { outcomes } = await ensure(command('x', { run: printThenTouch('a'), unless: sh`test -e ${dir}/a` }));
  expect(outcomes[0]?.status).toBe('changed');
  await expect(ensure(output('x', { run: printThenTouch('b'), parse: String }))).rejects.toThrow('x ran to its end');
  expect(existsSync(`${dir}/b`)).toBe(true);
});
