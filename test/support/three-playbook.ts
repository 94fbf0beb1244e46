import { join } from 'node:path';
import { command, defineInventory, defineRole, file, groupVars, play, playbook, sh, z } from 'konverge';

export const vars = z.strictObject({ text: z.string().default('default') });

/** Used only for its type. */
const inventory = defineInventory({
  vars: groupVars('.', vars),
  hosts: { h1: { address: '10.9.0.1' } },
  groups: { three: ['h1'] },
});

const text = z.object({ text: z.string() });

/**
 * Two plays: `first` writes a file, `slow` sleeps for `pause` seconds and `last` writes another file, all in
 * `outputDir/HOST`.
 */
export function threePlaybook(outputDir: string, pause: string) {
  const pathOn = (host: string, name: string): string => join(outputDir, host, name);
  const first = defineRole({
    name: 'first',
    vars: text,
    run: async ({ ensure, host }, { text: content }) => {
      await ensure(file(pathOn(host.name, 'first'), { content }));
    },
  });
  const slow = defineRole({
    name: 'slow',
    vars: z.object({}),
    run: async ({ ensure, host }) => {
      const path = pathOn(host.name, 'slow');
      const run = sh`echo begun; sleep ${pause} || :; echo done >${path}`;
      await ensure(command('slow', { unless: sh`[ -s ${path} ]`, run, what: 'slow' }));
      await ensure(file(pathOn(host.name, 'slow-after'), { content: 'x' }));
    },
  });
  const last = defineRole({
    name: 'last',
    vars: text,
    run: async ({ ensure, host }, { text: content }) => {
      await ensure(file(pathOn(host.name, 'last'), { content }));
    },
  });
  return playbook<typeof inventory>('three', ({ all }) => [
    play('First play', all, [first.for((host) => ({ text: host.vars.text })), slow({})]),
    play('Second play', all, [last.for((host) => ({ text: host.vars.text }))]),
  ]);
}
