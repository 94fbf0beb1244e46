// Changes files in the working directory and then fails.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import * as k from 'konverge';
import { z } from 'zod';

const [settings, old, done] = ['settings', 'old', 'done'].map((name) => resolve(name));
for (const path of [settings, old]) writeFileSync(path, 'a = 1\n', { mode: 0o644 });

const files = k.defineRole({
  name: 'files',
  vars: z.strictObject({}),
  async run({ ensure, note }) {
    note('a note');
    await ensure(
      k.directory(resolve('folder'), { mode: 0o750 }),
      k.file(resolve('folder/new'), { content: 'new\n' }),
      k.symlink(resolve('link'), settings),
      k.line(settings, { line: 'a = 2', match: /^a =/ }),
      k.block(settings, { name: 'b', content: 'b = 1\n' }),
      k.absent(old),
      k.command('touch', { unless: k.sh`[ -e ${done} ]`, run: k.sh`touch ${done}` }),
      k.output('id', { run: k.sh`echo 1`, parse: Number }),
      k.command('fail', { unless: k.sh`false`, run: k.sh`echo failed >&2; exit 7` }),
    );
  },
});

await k.main(
  import.meta,
  k.playbook('events', ({ all }) => [k.play('Change files', all, [files({})])]),
);
