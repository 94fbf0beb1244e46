/* evidence
needs: default cluster
keepsDefaultCluster: true
covers:
  [commands/exec, commands/kubeconfig, commands/status, lib/cli, lib/report, lib/state, playbooks/exec.ts,
   playbooks/kubeconfig.ts, playbooks/status.ts]
proves:
  Saved plans and reports: cluster with stubs
*/

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { $ } from 'zx/core';
import { env, inventoryFile } from '../e2e/site.ts';
import { spawnInTerminal } from '../support/pseudo-terminal.ts';

// The flags and commands that no other test runs on a cluster. test/package runs every documented command, up to its first connection.

const folder = mkdtempSync(join(tmpdir(), 'konverge-commands-'));
afterAll(() => rmSync(folder, { recursive: true }));

const command = (line: string): readonly string[] => {
  const [name = '', ...args] = line.split(' ');
  return [process.execPath, 'dist/program.js', name, '--inventory', inventoryFile, ...args];
};

const konverge = (line: string) => $({ env: env(), input: '', nothrow: true, quiet: true })`${command(line)}`;
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');

it('a saved plan of the whole cluster is applied, with reports', async () => {
  expect(await konverge(`site --check --diff --out ${folder}/plan.json`)).toMatchObject({ exitCode: 0 });
  const reports = `--report ${folder}/run.html --junit ${folder}/run.xml --profile`;
  expect(await konverge(`site --plan ${folder}/plan.json ${reports}`)).toMatchObject({ exitCode: 0 });
  for (const name of ['run.html', 'run.xml']) expect(read(name)).toContain('wn01');
});

it('exec folds equal output', async () => {
  const { exitCode, stdout } = await konverge('exec --limit workers --fold -- uname -s');
  expect([exitCode, stdout.match(/Linux/g)]).toEqual([0, ['Linux']]);
});

it('kubeconfig merges into a file', async () => {
  expect(await konverge(`kubeconfig --merge ${folder}/config`)).toMatchObject({ exitCode: 0 });
  expect(read('config')).toContain('client-key-data');
});

it('status checks for drift, and prints metrics', async () => {
  const { exitCode, stdout } = await konverge('status --drift --prom');
  // 5 means warnings only, such as a missing backup.
  expect(exitCode).toBeOneOf([0, 5]);
  expect(stdout).toMatch(/^konverge_drift_changes\S* 0$/m);
});

it('site asks for passwords and before each step, on a terminal', async () => {
  const terminal = spawnInTerminal(command('site --tags sysctl --step -k -K'));
  // The lab logs in as root with a key, so the passwords are unused.
  for (const [prompt, keys] of [
    ['SSH password: ', 'unused\r'],
    ['sudo password ', '\r'],
    ['run it?', 'c\r'],
  ] as const) {
    await terminal.waitFor(prompt);
    terminal.type(keys);
  }
  expect({ code: await terminal.ended, output: terminal.screen() }).toEqual({
    code: 0,
    output: expect.not.stringContaining('✖'),
  });
});
