import { appendFileSync, existsSync, mkdirSync, readdirSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { resumeNotes, startedRoles } from '../../support/run-control.ts';
import { addSpareHost, listFiles, read, startThreeHosts, type ThreeHosts } from '../../support/three-hosts.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let three: ThreeHosts;
beforeAll(async () => {
  three = await startThreeHosts();
});
beforeEach(() => three.reset());
afterAll(() => three.remove());

const hosts = ['h1', 'h2', 'h3'];

/** Makes the role `last` fail on these hosts by putting a directory where its file belongs. */
function obstruct(...on: readonly string[]): void {
  for (const host of on) mkdirSync(join(three.outputDir, host, 'last'), { recursive: true });
}

describe('--resume after a failure', () => {
  it('repeats a role and all later ones if its vars or the inventory changed', async () => {
    obstruct(...hosts);
    expect((await three.runInProcess('--skip-tags', 'slow', '--json')).code).toBe(2);
    const rerunNote = 'vars, hosts or code changed, so first and all later roles run again';
    const otherVars = await three.runInProcess('--resume', '--json', '-e', 'text=other');
    expect(resumeNotes(otherVars.stdout)).toEqual(
      hosts.map((host) => `${host} 0 roles already completed; ${rerunNote}`),
    );
    expect(startedRoles(otherVars.stdout)).toEqual(hosts.flatMap((host) => [`${host} first`, `${host} last`]));
    expect(read(join(three.outputDir, 'h1/first'))).toBe('other');

    const restore = addSpareHost(three.folder);
    // Uses a child process, because this process has cached the inventory module.
    const otherHosts = await three.run('--resume', '--json', '-e', 'text=other');
    restore();
    expect(resumeNotes(otherHosts.stdout)).toEqual(
      hosts.map((host) => `${host} 0 roles already completed; ${rerunNote}`),
    );
    expect(startedRoles(otherHosts.stdout)).toEqual(hosts.flatMap((host) => [`${host} first`, `${host} last`]));
  });

  it('repeats all roles if the code changed', async () => {
    obstruct('h1');
    expect((await three.run('--skip-tags', 'slow', '--limit', 'h1', '--json')).code).toBe(2);
    appendFileSync(join(three.folder, 'three.ts'), '// edited\n');
    const resumed = await three.run('--resume', '--json');
    expect(resumeNotes(resumed.stdout)).toEqual([expect.stringMatching(/^h1 0 roles .*code changed/)]);
    expect(startedRoles(resumed.stdout)).toEqual(['h1 first', 'h1 last']);
  });

  it('reuses the stored selection and keeps the journal private', async () => {
    obstruct('h2');
    expect((await three.runInProcess('--tags', 'first,last', '--limit', 'h2', '--plain')).code).toBe(2);
    const folder = join(three.folder, '.konverge/runs');
    for (const path of [folder, join(folder, '..')]) expect(statSync(path).mode & 0o777).toBe(0o700);
    expect(readdirSync(folder).map((name) => statSync(join(folder, name)).mode & 0o777)).toEqual([0o600]);
    expect(statSync(join(folder, '../.gitignore')).mode & 0o777).toBe(0o600);
    const refused = await three.runInProcess('--resume', '--limit', 'h1', '--start-at', 'last');
    expect(refused.stderr).toContain('--resume without --limit and --start-at');
    expect(refused.code).toBe(3);
    rmdirSync(join(three.outputDir, 'h2/last'));
    expect(startedRoles((await three.runInProcess('--resume', '--json')).stdout)).toEqual(['h2 last']);
    expect(listFiles(three.outputDir)).toEqual(['h2/first', 'h2/last']);
  });

  it('exits 3 without a previous run, and with --check', async () => {
    const unknown = await three.runInProcess('--resume');
    const check = await three.runInProcess('--resume', '--check');
    expect([unknown.code, check.code]).toEqual([3, 3]);
    expect(unknown.stderr).toContain('no previous run of three');
    expect(check.stderr).toContain('--resume cannot be combined with --check');
    expect(existsSync(join(three.folder, '.konverge'))).toBe(false);
  });

  it('is not suggested if the journal cannot be written, and the run continues', async () => {
    writeFileSync(join(three.folder, '.konverge'), 'a file in its place');
    obstruct('h1');
    const { code, stderr } = await three.runInProcess('--skip-tags', 'slow', '--plain');
    expect({ code, warnings: stderr.match(/cannot write the journal/g)?.length }).toEqual({ code: 2, warnings: 1 });
    expect(stderr).not.toContain('to resume:');
    expect(existsSync(join(three.outputDir, 'h3/last'))).toBe(true);
  });

  it('is neither suggested nor allowed after a run with --plan', async () => {
    const plan = join(three.folder, 'plan.json');
    expect((await three.runInProcess('--skip-tags', 'slow', '--check', '--out', plan, '--plain')).code).toBe(0);
    obstruct('h1');
    const applied = await three.runInProcess('--plan', plan, '--plain');
    expect(applied.code).toBe(2);
    expect(applied.stderr).not.toContain('--resume');
    const { code, stderr } = await three.runInProcess('--resume');
    expect(code).toBe(3);
    expect(stderr).toContain(`the last run of three applied the plan ${plan}`);
    expect(existsSync(join(three.outputDir, 'h2/last'))).toBe(false);
  });
});

it('--start-at skips earlier roles and suggests a match for an unknown role', async () => {
  const run = await three.runInProcess('--start-at', 'last', '--json');
  const list = await three.runInProcess('--start-at', 'slow', '--list-tasks');
  const unknown = await three.runInProcess('--start-at', 'lats');
  expect(run.code).toBe(0);
  expect(startedRoles(run.stdout)).toEqual(['h1 last', 'h2 last', 'h3 last']);
  expect(list.stdout).toContain('slow');
  expect(list.stdout).not.toContain('first');
  expect(unknown.code).toBe(3);
  expect(unknown.stderr).toContain("did you mean 'last'? roles in order: first, slow, last");
});
