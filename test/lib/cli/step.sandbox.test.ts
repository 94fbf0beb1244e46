import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { spawnInTerminal, type Terminal } from '../../support/pseudo-terminal.ts';
import { startedRoles } from '../../support/run-control.ts';
import { listFiles, startThreeHosts, type ThreeHosts } from '../../support/three-hosts.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let three: ThreeHosts;
beforeAll(async () => {
  three = await startThreeHosts();
});
beforeEach(() => three.reset());
afterAll(() => three.remove());

const step = (...extraFlags: readonly string[]): Terminal => {
  const flags = ['--step', '--skip-tags', 'slow', '--limit', 'h1,h2', ...extraFlags];
  return spawnInTerminal([process.execPath, '--import', 'tsx', 'three.ts', ...flags], {
    cwd: three.folder,
    env: { ...process.env, NO_COLOR: '1' },
  });
};

describe('--step', () => {
  it('prompts once per role for all hosts, and --resume runs the skipped role and the later ones', async () => {
    const terminal = step();
    await terminal.waitFor('First play · first: run it?');
    terminal.type('perhaps\r');
    await terminal.waitFor('perhaps');
    terminal.type('n\r');
    await terminal.waitFor('Second play · last: run it?');
    terminal.type('y\r');
    expect(await terminal.ended).toBe(0);
    // An invalid answer repeats the prompt.
    expect(terminal.screen().match(/first: run it\?/g)).toHaveLength(2);
    expect(terminal.screen().match(/last: run it\?/g)).toHaveLength(1);
    expect(listFiles(three.outputDir)).toEqual(['h1/last', 'h2/last']);
    expect(terminal.screen()).toContain('to resume: --resume');
    const resumed = await three.runInProcess('--resume', '--json');
    expect(startedRoles(resumed.stdout)).toEqual(['h1 first', 'h1 last', 'h2 first', 'h2 last']);
  });

  it('continue stops prompting', async () => {
    const terminal = step();
    await terminal.waitFor('first: run it?');
    terminal.type('c\r');
    expect(await terminal.ended).toBe(0);
    expect(terminal.screen()).not.toContain('last: run it?');
    expect(listFiles(three.outputDir)).toEqual(['h1/first', 'h1/last', 'h2/first', 'h2/last']);
  });

  it.each([
    ['quit', 'q\r'],
    ['Ctrl-C', '\u0003'],
  ])('%s interrupts the run and prints the recap', async (_, keys) => {
    const terminal = step();
    await terminal.waitFor('first: run it?');
    terminal.type('y\r');
    await terminal.waitFor('last: run it?');
    terminal.type(keys);
    expect(await terminal.ended).toBe(130);
    expect(terminal.screen()).toMatch(/host +ok +changed/);
    expect(terminal.screen()).toContain('h1, h2: stopped before last; remaining: last');
    expect(terminal.screen()).toContain('to resume: --resume\r\n');
    expect(terminal.screen()).toContain('  to resume with prompts: --resume --step\r\n');
    expect(terminal.screen()).not.toMatch(/skipped: /);
    expect(listFiles(three.outputDir)).toEqual(['h1/first', 'h2/first']);
  });

  it('quit lists skipped and remaining roles separately, and shows how to resume', async () => {
    const terminal = step('-e', 'text=other');
    await terminal.waitFor('first: run it?');
    terminal.type('n\r');
    await terminal.waitFor('last: run it?');
    terminal.type('q\r');
    expect(await terminal.ended).toBe(130);
    const expected = [
      'h1, h2: stopped before last; remaining: last; skipped: first',
      'to resume: --resume, with the same -e',
      '  to resume with prompts: --resume --step, with the same -e',
      '  both start with the roles you skipped: first',
    ];
    expect(terminal.screen()).toContain(expected.join('\r\n'));
    expect(listFiles(three.outputDir)).toEqual([]);
    const resumed = await three.run('--resume', '--json', '-e', 'text=other');
    expect(startedRoles(resumed.stdout)).toEqual(['h1 first', 'h1 last', 'h2 first', 'h2 last']);
  });

  it('requires a terminal and cannot be combined with --json', async () => {
    const terminal = spawnInTerminal([process.execPath, '--import', 'tsx', 'three.ts', '--step', '--json'], {
      cwd: three.folder,
    });
    const { code, stderr } = await three.run('--step');
    expect(code).toBe(3);
    expect(stderr).toContain('--step requires a terminal');
    expect(await terminal.ended).toBe(3);
    expect(terminal.screen()).toContain('--step cannot be combined with --json');
  });
});
