import { describe, expect, it } from 'vitest';
import { parseFlags, playbookFlags } from '../../../lib/cli/flags.ts';
import { formatPlaybookHelp } from '../../../lib/cli/help.ts';
import { asKonvergeError, type KonvergeError } from '../../../lib/core/errors.ts';

function thrownBy(action: () => unknown): KonvergeError | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    return asKonvergeError(error);
  }
}

describe('flags', () => {
  it('have defaults', () => {
    expect(parseFlags([])).toMatchObject({ check: false, tags: [], skipTags: [], forks: 50, list: undefined });
  });

  it('accept lists with commas and by repetition', () => {
    expect(parseFlags(['--tags', 'a,b', '-t', 'c', '--skip-tags=d , e'])).toMatchObject({
      tags: ['a', 'b', 'c'],
      skipTags: ['d', 'e'],
    });
  });

  it("accept Ansible's -k and -K", () => {
    expect(parseFlags(['-kK'])).toMatchObject({ askPass: true, askBecomePass: true });
    expect(parseFlags(['--ask-become-pass'])).toMatchObject({ askPass: false, askBecomePass: true });
  });

  it.each([
    [['-k', 'hunter2'], /password/, /-k and -K/],
    [['--ask-pas'], /--ask-pas/, /did you mean --ask-pass/],
    [['--ask-pass=hunter2'], /^--ask-pass takes no value$/, /--ask-pass without a value/],
    [['--chekc'], /--chekc/, /did you mean --check/],
    [['--forks', '0'], /--forks '0'/, /--forks 20/],
    [['--forks', 'many'], /--forks 'many'/, /--forks 20/],
    [['--limit'], /--limit needs a value/, /--limit 'workers:!wn02'/],
    [['--limit', '--check'], /'--check' looks like a flag/, /--limit=--check/],
    [['--limit', ''], /--limit is empty/, /omit the flag/],
    [['--limit', 'a', '-l', 'b'], /-l cannot be repeated/, /-l once/],
    [['--tags', ','], /--tags ',' contains no tag/, /--tags chrony,haproxy/],
    [['--exit-code'], /--exit-code requires --check/, /--check --exit-code/],
    [['--json', '--plain'], /--json/, /--json or --plain/],
    [['--extra-vars', 'a=b'], /--extra-vars/, /-e key=value/],
    [['-x'], /unknown option '-x'/, /see --help/],
    [['chrony'], /unexpected argument 'chrony'/, /--tags chrony,haproxy/],
    [['--list-tasks', '--list-hosts'], /--list-.* cannot be combined/, /only --list-tasks/],
    [['--zzzzzzzz'], /--zzzzzzzz/, /--help/],
  ])('%j is rejected with a fix', (args, message, fix) => {
    const error = thrownBy(() => parseFlags(args));
    expect(error).toMatchObject({ code: 'BadInput', message: expect.stringMatching(message) });
    expect(error).toMatchObject({ details: { fix: expect.stringMatching(fix) } });
  });

  it('are all in the help, which fits one screen', () => {
    const help = formatPlaybookHelp('site');
    expect(help.split('\n').length).toBeLessThanOrEqual(50);
    expect(Math.max(...help.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
    for (const flag of Object.keys(playbookFlags)) {
      expect(help).toMatch(new RegExp(`--${flag}\\b`));
    }
  });
});
