import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { command, secret, sh } from '../../../lib/index.ts';
import { resourceKey } from '../../../lib/resources/handlers/watch.ts';
import { conditionProbe } from '../../../lib/resources/unless.ts';
import { converge, noPriorChanges, probeOn, shells, tempDir } from '../../support/resource-harness.ts';

const tempFile = async (): Promise<string> => join(await tempDir(), 'file');

describe.each(shells)('command, under %s', (shell) => {
  it.each([
    ['no-such-program', 127, /no-such-program: (command )?not found/],
    ['/etc/passwd', 126, /Permission denied/],
  ])('does not run if `unless` is %s', async (program, code, said) => {
    const path = await tempFile();
    const resource = command('init', { run: sh`touch ${path}`, unless: sh`${program} status` });
    await expect(converge(shell, resource)).rejects.toMatchObject({
      message: `the \`unless\` check cannot run (exit ${code})`,
      details: { said: expect.stringMatching(said), touched: false },
    });
    expect(existsSync(path)).toBe(false);
    const [prediction] = resource.diff(await probeOn(shell, resource), noPriorChanges);
    expect(prediction?.dependsOn).toContain('cannot run');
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
    expect(resourceKey(resource)).toBe(resourceKey({ ...resource, probe: conditionProbe(sh`false`) }));
  });
});

it('a command with a user keeps the handler key of earlier releases', () => {
  expect(resourceKey(command('a', { user: 'app', cwd: '/srv', run: sh`true`, unless: sh`false` }))).toBe(
    '2b976c8c9e09665433c253bc6dcdb82b',
  );
});
