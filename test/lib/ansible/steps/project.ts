import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { playbookCommand } from '../../../../lib/cli/main.ts';
import { type PlayOptions, play, type Step } from '../../../../lib/index.ts';
import type { EventOfType, RunEvent } from '../../../../lib/report/events.ts';
import { ansibleEnvironment } from '../../../support/ansible.ts';
import { runInProcess } from '../../../support/in-process.ts';
import { installIn } from '../../../support/install-package.ts';

/** Creates a project with these files. `OUT` in them is replaced with a directory that the hosts can write. */
export function createProject(files: Readonly<Record<string, string>>, version?: string) {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-steps-'));
  const out = join(folder, 'out');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  installIn(folder);
  mkdirSync(out);
  chmodSync(folder, 0o755);
  chmodSync(out, 0o777);
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text.replaceAll('OUT', out));
  };
  for (const [name, text] of Object.entries(files)) write(name, text);
  const environment = {
    ...ansibleEnvironment(version),
    ANSIBLE_GATHERING: 'explicit',
    ANSIBLE_PYTHON_INTERPRETER: '/usr/bin/python3',
  };
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  return {
    folder,
    out,
    write,
    read: (name: string) => readFileSync(join(out, name), 'utf8'),
    run: async (steps: readonly Step[], args: readonly string[] = [], options: PlayOptions = {}) => {
      const command = playbookCommand({ name: 'site', build: ({ all }) => [play('test', all, steps, options)] });
      const output = await runInProcess(command, { folder, file: join(folder, 'site.ts'), args: ['--json', ...args] });
      const events: RunEvent[] = output.stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
      const of = <T extends RunEvent['type']>(type: T) =>
        events.filter((event): event is EventOfType<T> => event.type === type);
      return {
        ...output,
        of,
        recap: of('run-end')[0]?.recap,
        errors: Object.fromEntries(of('host-failed').map(({ host, error }) => [host, JSON.stringify(error)])),
        tasks: (name: string) =>
          of('resource').flatMap(({ host, id, status }) => (host === name ? [`${id}: ${status}`] : [])),
        notes: (name: string) => of('note').flatMap(({ host, text }) => (host === name ? [text] : [])),
      };
    },
  };
}
