import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { buildExecScript, execHelp, parseExecFlags } from '../../../commands/exec/command.ts';
import { factsHelp, parseFactsFlags } from '../../../commands/facts/command.ts';

it('everything after the two dashes is the command', () => {
  const flags = parseExecFlags(['-l', 'a', '--fold', '--', 'grep', '-v', '--', '--json']);
  expect(flags.command).toEqual(['grep', '-v', '--', '--json']);
  expect(flags).toMatchObject({ limit: 'a', fold: true, json: false, forks: 50, timeoutMs: undefined, verbose: false });
  expect(parseExecFlags(['--timeout', '0.5', '--', 'x']).timeoutMs).toBe(500);
});

it('several words are passed on literally, and a single word is run as a shell line', () => {
  const run = (...command: string[]) => execFileSync('sh', ['-c', buildExecScript(command).text], { encoding: 'utf8' });
  expect(run('printf', '%s,', "it's", '*')).toBe("it's,*,");
  expect(run('echo a | tr a b')).toBe('b\n');
});

it.each([
  [[], /missing command/, /-- uptime/],
  [['--'], /missing command/, /-- uptime/],
  [['--', ' '], /missing command/, /-- uptime/],
  [['uptime'], /unexpected argument 'uptime'/, /-- uptime/],
  [['--fodl', '--', 'x'], /--fodl/, /did you mean --fold/],
  [['--check', '--', 'x'], /--check/, /--help/],
  [['--json', '--fold', '--', 'x'], /--json/, /either --json or --fold/],
  [['--timeout', '0', '--', 'x'], /--timeout '0'/, /--timeout 60/],
  [['--timeout', '1m', '--', 'x'], /--timeout '1m'/, /--timeout 60/],
  [['--timeout', '1e9', '--', 'x'], /--timeout '1e9'/, /--timeout 60/],
  [['--forks', '-1', '--', 'x'], /'-1' looks like a flag/, /--forks 20/],
  [['--forks=-1', '--', 'x'], /--forks '-1'/, /--forks 20/],
  [['-k', 'hunter2', '--', 'x'], /^passwords are not accepted/, /-k and -K without a value/],
])('%j is rejected with a fix', (args, message, fix) => {
  expect(() => parseExecFlags(args)).toThrow(
    expect.objectContaining({
      code: 'BadInput',
      message: expect.stringMatching(message),
      details: expect.objectContaining({ fix: expect.stringMatching(fix) }),
    }),
  );
});

it('facts rejects positional arguments and suggests --limit', () => {
  expect(() => parseFactsFlags(['w1', 'w2'])).toThrow(
    expect.objectContaining({ details: expect.objectContaining({ fix: expect.stringContaining("--limit 'w1,w2'") }) }),
  );
  expect(parseFactsFlags(['--json'])).toMatchObject({ json: true, limit: undefined, forks: 50 });
});

it.each([
  ['exec', execHelp, (flag: string) => parseExecFlags([flag, 'x', '--', 'x'])],
  ['facts', factsHelp, (flag: string) => parseFactsFlags([flag, 'x'])],
])('the help of %s fits one screen and names flags that exist', (_, help, parse) => {
  expect(help.split('\n').length).toBeLessThanOrEqual(50);
  expect(Math.max(...help.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
  const mentioned = help.match(/(?<=\s)--[a-z][a-z-]*/g) ?? [];
  expect(mentioned.length).toBeGreaterThan(5);
  const outcomes = mentioned.map((flag) => {
    try {
      return String(parse(flag).help);
    } catch (error) {
      return String(error);
    }
  });
  expect(outcomes.filter((outcome) => outcome.includes('unknown option'))).toEqual([]);
});
