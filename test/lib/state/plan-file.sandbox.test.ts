import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { listFiles, read, startThreeHosts, type ThreeHosts } from '../../support/three-hosts.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let three: ThreeHosts;
beforeAll(async () => {
  three = await startThreeHosts();
});
beforeEach(() => three.reset());
afterAll(() => three.remove());

const tags = ['--tags', 'first,last'];
const sixFiles = ['h1', 'h2', 'h3'].flatMap((host) => [`${host}/first`, `${host}/last`]);

describe('--check --out, then --plan', () => {
  it('applies exactly the plan, and refuses to apply it a second time', async () => {
    const plan = join(three.folder, 'plan.json');
    const stderr = `inventory: ${join(three.folder, 'hosts.ts')}\n`;
    expect(await three.runInProcess('--check', '--out', plan, ...tags, '--plain')).toMatchObject({ code: 0, stderr });
    expect(listFiles(three.outputDir)).toEqual([]);
    expect(statSync(plan).mode & 0o777).toBe(0o600);
    expect(JSON.parse(read(plan))).toMatchObject({ playbook: 'three', selection: { tags: ['first', 'last'] } });

    const done = await three.runInProcess('--plan', plan, '--plain');
    expect(done).toMatchObject({ code: 0, stderr });
    expect(listFiles(three.outputDir)).toEqual(sixFiles);

    const again = await three.runInProcess('--plan', plan, '--plain');
    expect(again.code).toBe(2);
    expect(again.stdout).toContain('drifted from the plan');
    expect(again.stdout).toContain('now: no change');
  });

  it('exits 2 and changes no host if a file was edited after planning', async () => {
    await three.runInProcess(...tags, '--plain');
    rmSync(join(three.outputDir, 'h1/first'));
    rmSync(join(three.outputDir, 'h3/last'));
    const plan = join(three.folder, 'plan.json');
    await three.runInProcess('--check', '--out', plan, ...tags, '--plain');
    writeFileSync(join(three.outputDir, 'h2/last'), 'by hand');
    const refused = await three.runInProcess('--plan', plan, '--plain');
    expect(refused.code).toBe(2);
    expect(refused.stdout).toMatch(/h2 · last · file .*\/h2\/last: drifted from the plan \(planned: no change/);
    expect(refused.stdout).toMatch(/fix: +.*create a new plan: --check --out FILE/);
    expect(listFiles(three.outputDir)).toEqual(sixFiles.filter((file) => !['h1/first', 'h3/last'].includes(file)));
    expect(read(join(three.outputDir, 'h2/last'))).toBe('by hand');
  });

  it('accepts a plan that was made with other defaults, unless the given vars differ', async () => {
    const plan = join(three.folder, 'plan.json');
    await three.runInProcess('--check', '--out', plan, ...tags, '--plain');
    writeFileSync(plan, JSON.stringify({ ...JSON.parse(read(plan)), vars: { h1: 'a', h2: 'a', h3: 'a' } }));
    expect(await three.runInProcess('--plan', plan, '-e', 'text=other')).toMatchObject({ code: 3 });
    expect(await three.runInProcess('--plan', plan, '--plain')).toMatchObject({ code: 0 });
  });

  it('refuses vars that differ from the plan before connecting', async () => {
    const plan = join(three.folder, 'plan.json');
    await three.runInProcess('--check', '--out', plan, ...tags, '-e', 'text=canary-value', '--plain');
    const refused = await three.runInProcess('--plan', plan);
    expect(refused).toMatchObject({ code: 3, stdout: '' });
    expect(refused.stderr).toContain('the vars of h1, h2, h3 have changed');
    expect(await three.runInProcess('--plan', plan, '-e', 'text=canary-value', '--plain')).toMatchObject({ code: 0 });
    expect(read(join(three.outputDir, 'h1/last'))).toBe('canary-value');
  });

  it.each([
    [['--out', 'x.json'], '--check --out x.json'],
    [['--plan', 'hosts.ts'], '--check --out FILE'],
    [['--plan', 'nowhere.json'], 'cannot be read'],
    [['--plan', '/dev/zero'], 'is larger than the limit of 256 MiB'],
    [['--plan', 'package.json'], 'create one: --check --out package.json'],
    [['--plan', 'x', '--tags', 'first'], '--plan without --tags'],
    [['--plan', 'x', '--limit', 'h1', '--start-at', 'last'], '--plan without --limit and --start-at'],
    [['--plan', 'x', '--check'], 'only --plan x'],
  ])('%j exits 3 with a fix', async (args, fix) => {
    const { code, stdout, stderr } = await three.runInProcess(...args);
    expect({ code, stdout }).toEqual({ code: 3, stdout: '' });
    expect(stderr).toContain(fix);
  });
});
