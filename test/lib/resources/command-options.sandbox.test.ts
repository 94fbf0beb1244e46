import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { command, output, secret, sh, waitFor } from '../../../lib/index.ts';
import { formerStampKey } from '../../../lib/migrations/handler-keys.ts';
import { conditionProbe } from '../../../lib/resources/unless.ts';
import { converge, noPriorChanges, probeOn, runOn, shells, tempDir } from '../../support/resource-harness.ts';

const tempFile = async (): Promise<string> => join(await tempDir(), 'file');

describe.each(shells)('command, under %s', (shell) => {
  it.each([
    ['missing', sh`:`],
    ['not executable', sh`echo >"$TOOL"`],
  ])('installs the program of `unless` if it is %s', async (_, prepare) => {
    const env = { TOOL: await tempFile() };
    await runOn(shell, prepare, { env });
    const options = { run: sh`echo 'exit 0' >"$TOOL"; chmod +x "$TOOL"`, unless: sh`"$TOOL" --version`, env };
    const resources = [command('tool', options), output('tool', { ...options, parse: String })] as const;
    for (const resource of resources) {
      expect(resource.diff(await probeOn(shell, resource), noPriorChanges)).toEqual([{ path: 'run command' }]);
    }
    expect(await converge(shell, resources[0])).toHaveLength(1);
    expect(await converge(shell, resources[0])).toEqual([]);
  });

  it.each([
    [sh`no-such-program status`, /no-such-program: (command )?not found\nunless: exit 127/],
    [sh`no-such-program 2>/dev/null`, /^unless: exit 127: a program of the check was not found$/],
    [sh`/etc/passwd`, /Permission denied\nunless: exit 126/],
  ])('says why a misspelled `unless` still fails after the command (%#)', async (unless, said) => {
    const run = sh`: install no-such-program`;
    await expect(converge(shell, command('init', { run, unless }))).rejects.toMatchObject({
      code: 'DidNotConverge',
      details: { said: expect.stringMatching(said) },
    });
  });

  it.each([
    [sh`echo yes >&2; printf '\036yes\n' >&2; false`, false],
    [sh`printf no >&2`, true],
    [sh`case a in a) exit 0 ;; esac # comment`, true],
  ])('takes only the exit code of `unless` as its result (%#)', async (unless, satisfied) => {
    expect(await probeOn(shell, command('x', { run: sh`:`, unless }))).toMatchObject({ satisfied });
  });

  it('does not wait for the background processes of `unless` and `until`', async () => {
    const dir = await tempDir();
    const idle = sh`while [ -d ${dir} ]; do sleep 0.2; done &`;
    const resource = command('x', { run: sh`: >${dir}/done`, unless: sh`${idle} test -e ${dir}/done` });
    expect(await converge(shell, resource)).toHaveLength(1);
    // The first attempt is the probe.
    const until = sh`${idle} echo >>${dir}/attempts; [ "$(wc -l <${dir}/attempts)" -ge 3 ]`;
    expect(await converge(shell, waitFor('x', { until, seconds: 60, every: 0.01, fix: 'none' }))).toHaveLength(1);
  });

  it('gives `until` its own PATH and variables, and shows its output', async () => {
    const env = { PATH: '/none', output: 'a', limit: 'b' };
    const wait = waitFor('x', { until: sh`echo "$PATH $output $limit"; false`, seconds: 0, env, fix: 'none' });
    await expect(converge(shell, wait)).rejects.toMatchObject({ code: 'TimedOut', details: { said: '/none a b' } });
  });

  it.each([0, 1])('shows the stderr of `unless` if the command exits %i without effect', async (code) => {
    const resource = command('role', { run: sh`echo ran; exit ${code}`, unless: sh`echo x; echo down >&2; exit 2` });
    await expect(converge(shell, resource)).rejects.toMatchObject({ details: { said: 'unless: down\nran' } });
  });

  it('runs both scripts in another shell, with secret variables and stdin', async () => {
    const path = await tempFile();
    const run = sh`set -o pipefail; false | true || { words=("$A" "$(cat)"); echo "\${words[*]}" >${path}; }`;
    const options = { shell: 'bash', env: { A: secret('first') }, stdin: 'second' };
    await converge(shell, command('x', { run, unless: sh`[[ -e ${path} ]]`, ...options }));
    expect(readFileSync(path, 'utf8')).toBe('first second\n');
  });
});

describe('command', () => {
  it('accepts the listed exit codes and no others', async () => {
    const path = await tempFile();
    const exiting = (code: number) =>
      command('x', {
        run: sh`[ ${code} != 2 ] || touch ${path}; exit ${code}`,
        unless: sh`[ -e ${path} ]`,
        okCodes: [0, 2],
      });
    await expect(converge('dash', exiting(1))).rejects.toThrow('x failed (exit 1,');
    expect(await converge('dash', exiting(2))).toHaveLength(1);
  });

  it.each([
    [1, 'CommandFailed', 'in\nin\n'],
    [5, 'done', 'in\nin\nin\n'],
  ])('with %i retries of a command that succeeds the third time', async (retries, result, attempts) => {
    const path = await tempFile();
    const unless = sh`[ "$(wc -l <${path})" = 3 ]`;
    const resource = command('x', { run: sh`cat >>${path}; ${unless}`, unless, stdin: 'in\n', retries, delay: 0 });
    expect(
      await converge('dash', resource).then(
        () => 'done',
        (error: Error) => error.name,
      ),
    ).toBe(result);
    expect(readFileSync(path, 'utf8')).toBe(attempts);
  });

  it.each([
    { okCodes: [] },
    { okCodes: [256] },
    { retries: -1 },
    { retries: 0.5 },
    { delay: -1 },
    { shell: 'bash -e' },
  ])('refuses %j', (options) =>
    expect(() => command('x', { run: sh`:`, unless: sh`:`, ...options })).toThrow(/^command x: /),
  );

  it('keeps the key under which earlier releases stored its pending handlers', () => {
    const resource = command('x', { run: sh`:`, unless: sh`false` });
    expect(formerStampKey(resource)).toBe(formerStampKey({ ...resource, probe: conditionProbe(sh`false`) }));
  });
});

it('a command with a user keeps the handler key of earlier releases', () => {
  expect(formerStampKey(command('a', { user: 'app', cwd: '/srv', run: sh`true`, unless: sh`false` }))).toBe(
    '2b976c8c9e09665433c253bc6dcdb82b',
  );
});
