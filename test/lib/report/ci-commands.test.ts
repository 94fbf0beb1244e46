import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { print, printFailure, printMain } from '../../../lib/cli/program.ts';
import { commandFailed } from '../../../lib/core/errors.ts';
import { escapeCiCommands } from '../../../lib/core/terminal.ts';
import { createView, printToStderr } from '../../../lib/report/index.ts';
import { assertProperty } from '../../fuzz/property.ts';
import { fakeStream } from '../../support/fake-stream.ts';
import { runInProcess } from '../../support/in-process.ts';
import { hostRecap } from '../../support/sample-events.ts';

/** The conditions under which the runners of GitHub, Azure and TeamCity look up a command. */
const listCommands = (output: string) =>
  output
    .split(/[\r\n]/)
    .filter((line) => /^::[a-z-]+(?: .*)?::/i.test(line.trimStart()) || /##(?:vso|teamcity)?\[/.test(line));

const said = [
  '::error file=a.ts::forged',
  '\u00a0 ::STOP-COMMANDS::token',
  'text ##[add-mask]a',
  '##vso[task.setvariable variable=a]b',
  "##teamcity[buildStatus status='SUCCESS']",
].join('\n');
const error = commandFailed('it failed', { said });

async function show(json: boolean): Promise<string> {
  const stdout = fakeStream({ isTTY: false });
  const view = createView({ json, plain: true, verbose: true, diff: true, check: false, stdout, env: {} });
  view.show({ type: 'run-start', playbook: 'site', check: false, hosts: ['a'], at: 0 });
  view.show({ type: 'host-failed', host: 'a', error, at: 0 });
  view.show({ type: 'run-end', recap: [hostRecap('a')], exitCode: 2, ms: 1, at: 1 });
  await view.close();
  return stdout.text();
}

test("a host's output is shown, and is no command", async () => {
  expect(listCommands(said)).toHaveLength(5);
  const output = await show(false);
  expect(listCommands(output)).toEqual([]);
  expect(output).toContain(':\\u003aSTOP-COMMANDS::token');
});

test('JSON has no command, and the same values', async () => {
  const output = await show(true);
  expect(listCommands(output)).toEqual([]);
  expect(JSON.parse(output.split('\n')[1] ?? '').error.said).toBe(said);
});

test('neither has the output beside the views', async () => {
  const command = async () => (printToStderr(said), printFailure(error), print(said));
  const { stdout, stderr } = await runInProcess(command, { folder: '/', file: '', args: [] });
  expect(listCommands(stdout + stderr)).toEqual([]);
  expect((stdout + stderr).match(/forged/g)).toHaveLength(3);
});

test("printMain leaves its author's commands as they are", async () => {
  const text = '##[group]hosts\n::set-output name=hosts::web1';
  const { argv } = process;
  onTestFinished(() => void Object.assign(process, { argv, exitCode: undefined }));
  process.argv = [process.execPath, import.meta.filename];
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  await printMain(import.meta, 'Prints the hosts.', () => text);
  const printed = write.mock.calls.map(([chunk]) => chunk);
  write.mockRestore();
  expect(printed).toEqual([`${text}\n`]);
});

test('addresses and comments stay as they are', () => {
  const text = '::1 localhost\n  ::ffff:192.0.2.1\n::/0 dev eth0\n## [section]\nstd::vector::size\n';
  expect(escapeCiCommands(text)).toBe(text);
});

test('no text keeps a command, and no JSON loses a value', async () => {
  const parts = fc.constantFrom(':', '::', '#', '##', '[', 'vso', 'error', ' ', '\n', '\r', '\\', '"', '\u2028');
  await assertProperty([fc.array(parts, { size: 'medium' }).map((list) => list.join(''))], (text) => {
    expect(listCommands(escapeCiCommands(text.replaceAll('\u2028', '')))).toEqual([]);
    expect(JSON.parse(escapeCiCommands(JSON.stringify({ [text]: [text] })))).toEqual({ [text]: [text] });
  });
});
