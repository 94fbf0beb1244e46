import { join } from 'node:path';
import { block, command, defineRole, file, main, play, playbook, sh } from 'konverge';
import { z } from 'zod';
import type { inventory } from './hosts.ts';

const out = (name: string): string => join(import.meta.dirname, 'out', name);

const files = defineRole({
  name: 'files',
  vars: z.strictObject({ greeting: z.string() }),
  async run({ ensure }, { greeting }) {
    await ensure(
      file(out('greeting'), { content: `${greeting}\n` }),
      block(out('settings'), { name: 'demo', content: 'enabled = true\n' }),
    );
  },
});

/** Fails until out/ready exists, which leaves a run to resume. */
const finish = defineRole({
  name: 'finish',
  vars: z.strictObject({}),
  async run({ ensure }) {
    const run = sh`cp ${out('ready')} ${out('done')}`;
    await ensure(command('finish', { unless: sh`[ -e ${out('done')} ]`, run }));
  },
});

await main(
  import.meta,
  playbook<typeof inventory>('demo', ({ all }) => [
    play('Write files', all, [files.for(({ vars }) => ({ greeting: vars.greeting })), finish({})]),
  ]),
);
