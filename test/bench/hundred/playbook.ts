import { writeFileSync } from 'node:fs';
import { absent, command, defineRole, directory, file, main, play, playbook, sh } from 'konverge';
import { z } from 'zod';
import { type LoopWatch, watchLoop } from './loop-watch.ts';

// Spawned by hundred.sandbox.test.ts. Writes only under /run, which is private to each host.

const folder = '/run/konverge-hundred';

let stop: (() => LoopWatch) | undefined;

const files = defineRole({
  name: 'files',
  vars: z.strictObject({ text: z.string() }),
  async run({ ensure, note, host }, { text }) {
    await ensure(directory(folder));
    const configs = Array.from({ length: 4 }, (_, i) => file(`${folder}/${i}.conf`, { content: `${i}\n${text}` }));
    // An up-to-date resource is cheap for the host, but costs the controller as much as any other.
    const gone = Array.from({ length: 30 }, (_, i) => absent(`${folder}/${i}.gone`));
    await ensure(...configs, ...gone);
    await ensure(...configs, ...gone);
    note(`${host.name} has its files`);
  },
});

const talk = defineRole({
  name: 'talk',
  vars: z.strictObject({}),
  async run({ ensure }) {
    const marker = `${folder}/done`;
    await ensure(
      command('talk', {
        run: sh`i=0; while [ $i -lt 300 ]; do echo "line $i of the output of a long command"; i=$((i+1)); done; sleep 0.5; : >${marker}`,
        unless: sh`[ -e ${marker} ]`,
      }),
    );
  },
});

const text = Array.from({ length: 40 }, (_, i) => `setting.${i} = a value that is as long as they usually are\n`).join(
  '',
);

const hundred = playbook('hundred', ({ all }) => [
  play('Write files', all, [files({ text })]),
  play('Run a verbose command', all, [
    talk.for(({ name }) => {
      // Start measuring when the last vars are resolved, just before the run starts.
      if (name === all.hosts.at(-1)?.name) stop ??= watchLoop();
      return {};
    }),
  ]),
]);

await main(import.meta, hundred);
const result = stop?.();
const out = process.env['KONVERGE_LOOP_FILE'];
if (result !== undefined && out !== undefined) writeFileSync(out, JSON.stringify(result));
