import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { anyPlaybook, isOurs, running, shown } from '../docs/commands.ts';
import { spawnInTerminal } from '../support/pseudo-terminal.ts';
import { changed, inventoryFile, site } from './site.ts';

// Every command of the documentation that has a playbook here is run against the lab; test/docs/commands.ts says where the others are.

const playbooks = [...new Set(shown.map(({ command }) => command))].filter(isOurs);

const home = mkdtempSync(join(tmpdir(), 'konverge-home-'));
afterAll(() => rmSync(home, { recursive: true }));

/** The docs use the starter's host names and the user's home folder. In a clone, npx would install the clone for each command. */
const forLab = (command: string): string =>
  command
    .replaceAll(/\bcp(?=\d)/g, 'mn0')
    .replaceAll(/\bworker(?=\d)/g, 'wn0')
    .replaceAll(' ~/', ` ${home}/`)
    .replace(anyPlaybook, (start) =>
      command.includes('--inventory') ? start : `${start} --inventory ${inventoryFile}`,
    )
    .replace('npx konverge', 'node dist/program.js');

/** What comes out where that is not 0. */
const codes: readonly (readonly [RegExp, readonly number[]])[] = [
  [/--exit-code/, [0, 5]],
  // The run before it was complete: there is nothing to go on with, and that is said.
  [/--resume/, [3]],
  // 5: warnings alone, such as a clock that the lab does not set.
  [running('status'), [0, 5]],
];
const wellEnded = (command: string): readonly number[] => codes.find(([what]) => what.test(command))?.[1] ?? [0];

/** What those that ask are answered: the question, and the keys. Lab hosts let the key in as root: the passwords stay unused. */
const answers: readonly (readonly [RegExp, readonly (readonly [string, string])[]])[] = [
  [/--step$/, [['run it?', 'c\r']]],
  [
    /-k -K\b/,
    [
      ['SSH password: ', 'unused\r'],
      ['sudo password ', '\r'],
    ],
  ],
];
const answersTo = (command: string) => answers.find(([what]) => what.test(command))?.[1];
const asking = playbooks.filter((command) => answersTo(command) !== undefined);
const silent = playbooks.filter((command) => !asking.includes(command));

describe('commands of the documentation', () => {
  it('are many, and each question has its answer', () => {
    expect(silent.length).toBeGreaterThan(8);
    expect(answers.filter(([what]) => !asking.some((command) => what.test(command)))).toEqual([]);
  });

  it.each(silent)('%s', (command) => {
    const env = { ...process.env, NO_COLOR: '1' };
    const done = spawnSync('bash', ['-o', 'pipefail', '-c', forLab(command)], { encoding: 'utf8', env, stdio: 'pipe' });
    expect({ said: done.stderr, code: done.status }).toEqual({
      said: expect.anything(),
      code: expect.toBeOneOf([...wellEnded(command)]),
    });
    expect(done.stdout).not.toContain('✖');
  });

  it.each(asking)('%s, on a terminal', async (command) => {
    const terminal = spawnInTerminal(forLab(command).split(' '));
    for (const [question, keys] of answersTo(command) ?? []) {
      await terminal.waitFor(question);
      terminal.type(keys);
    }
    expect({ code: await terminal.ended, said: terminal.screen() }).toEqual({
      code: 0,
      said: expect.not.stringContaining('✖'),
    });
  });

  it('leave files where they say, and a lab that a run sets right again', () => {
    for (const file of ['run.html', 'run.xml', 'plan.json', 'test/lab/kubeconfig', join(home, '.kube/config')]) {
      expect(existsSync(file)).toBe(true);
      rmSync(file);
    }
    expect(site().code).toBe(0);
    expect(changed(site())).toEqual([]);
  });
});
