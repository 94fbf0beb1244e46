import { copyFileSync, lstatSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { pinFile } from '../../../entries/cluster.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { site } from '../../../playbooks/site.ts';
import { type ServedFile, serve } from '../../support/file-server.ts';
import { shortSleep } from '../../support/flaky-server.ts';
import { baseVars } from '../../support/inventory.ts';
import { stubCommands } from '../../support/stub-commands.ts';
import { createProject, lookingUp, mirrorAt, sha256 } from './project.ts';

const file = (text: string): ServedFile => ({ body: Buffer.from(text) });

beforeEach(async () => {
  vi.stubEnv('PATH', `${await stubCommands({ sleep: shortSleep })}:${process.env['PATH']}`);
  return () => vi.unstubAllEnvs();
});

describe('with the built-in playbooks', () => {
  const runc = '/github/opencontainers/runc/releases/download/v1.1.99/runc';
  const withRunc = baseVars.replace('1.1.12', '1.1.99');

  it('site refuses unknown versions before any connection, and accepts them after lock', async () => {
    const { url } = await serve({
      [`${runc}.amd64`]: file('amd64'),
      [`${runc}.arm64`]: file('arm64'),
      '/calico/v3.28.99/manifests/calico-typha.yaml': file('calico'),
    });
    const project = await createProject(withRunc.replace('3.28.0', '3.28.99') + mirrorAt(url));
    const refused = await project.run(playbookCommand(site));
    expect(refused).toMatchObject({ code: 3, stderr: expect.stringMatching(/runc-1\.1\.99\n.*npx konverge lock/) });
    expect(await project.lock([site])).toMatchObject({ code: 0 });
    expect(project.pins()).toEqual({
      'calico-typha-3.28.99': sha256('calico'),
      'runc-1.1.99/amd64': sha256('amd64'),
      'runc-1.1.99/arm64': sha256('arm64'),
    });
    expect(await project.run(playbookCommand(site), '--validate')).toMatchObject({ code: 0 });
    expect(project.connections()).toBe(0);
  });

  it('pins network.manifest.url', async () => {
    const { url } = await serve({ '/cni.yaml': file('cni') });
    const vars = `${baseVars}${mirrorAt(url)}network: { plugin: manifest, manifest: { url: ${url}/cni.yaml } }\n`;
    const project = await createProject(vars);
    const refused = await project.run(playbookCommand(site), '-i', 'hosts.ts');
    expect(refused).toMatchObject({ code: 3, stderr: expect.stringContaining('npx konverge lock -i hosts.ts') });
    await project.lock([site]);
    expect(project.pins()).toEqual({ [`${url}/cni.yaml`]: sha256('cni') });
    expect(await project.run(playbookCommand(site), '--validate')).toMatchObject({ code: 0 });
    expect(project.connections()).toBe(0);
  });

  it('downloads nothing and writes no file if every version is in the catalogue', async () => {
    const { url, requests } = await serve({});
    const project = await createProject(baseVars + mirrorAt(url));
    expect(await project.lock([site])).toMatchObject({ code: 0 });
    expect({ requests, text: project.text() }).toEqual({ requests: [], text: undefined });
  });

  it.each([
    ['an unpublished architecture is left out', { [`${runc}.amd64`]: file('a') }, '', 0, ['runc-1.1.99/amd64']],
    ['an unpublished version fails', {}, '', 1, []],
    [
      'a server error is not taken for absence',
      { [`${runc}.amd64`]: file('a'), [`${runc}.arm64`]: { status: 503 } },
      '',
      1,
      [],
    ],
    [
      'checksums for one architecture are completed',
      { [`${runc}.arm64`]: file('a') },
      `checksums: { runc-1.1.99: { amd64: ${sha256('own')} } }\n`,
      0,
      ['runc-1.1.99/arm64'],
    ],
  ])('%s', async (_, files, more, code, names) => {
    const project = await createProject(withRunc + mirrorAt((await serve(files)).url) + more);
    expect(await project.lock([site])).toMatchObject({ code });
    expect(Object.keys(project.pins())).toEqual(names);
  });
});

async function lockedProject() {
  const files: Record<string, ServedFile> = { '/a': file('a'), '/b': file('b'), '/c': file('c') };
  const { url } = await serve(files);
  const project = await createProject();
  const using = (...names: readonly string[]) => [
    lookingUp((vars) => names.map((name) => pinFile(vars, { url: `${url}/${name}` }))),
  ];
  expect(await project.lock(using('b', 'a'))).toMatchObject({ code: 0 });
  return { ...project, files, url, using, before: project.text() };
}

it('adds new pins, keeps the others and drops unused ones; --check lists this and writes nothing', async () => {
  const { lock, using, url, text, before, pins, folder } = await lockedProject();
  expect(await lock(using('a', 'b'), '--check')).toMatchObject({ code: 0 });
  const check = await lock(using('a', 'c'), '--check');
  expect(check).toMatchObject({ code: 5, stdout: expect.stringContaining(`- ${url}/b\n+ ${url}/c  ${sha256('c')}\n`) });
  expect(text()).toBe(before);
  await lock(using('a', 'c'));
  expect(pins()).toEqual({ [`${url}/a`]: sha256('a'), [`${url}/c`]: sha256('c') });
  await lock(using('a', 'b'));
  expect(text()).toBe(before);
  expect(readdirSync(folder).toSorted()).toEqual(['group_vars', 'hosts.ts', 'konverge.lock']);
});

it('refuses content that changed under a pin, until --update names it', async () => {
  const { lock, using, url, text, before, files, pins } = await lockedProject();
  Object.assign(files, { '/a': file('new a'), '/b': file('new b') });
  for (const args of [[], ['--check'], ['--update', `${url}/a`]]) {
    const result = await lock(using('a', 'b', 'c'), ...args);
    expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining(`${sha256('b')} -> ${sha256('new b')}`) });
  }
  expect(await lock(using('a', 'b'), '--update', '--check')).toMatchObject({ code: 5 });
  expect(await lock(using('a', 'b'), '--update', `${url}/x`)).toMatchObject({ code: 3 });
  expect(text()).toBe(before);
  expect(await lock(using('a', 'b'), '--update')).toMatchObject({ code: 0 });
  expect(Object.values(pins())).toEqual([sha256('new a'), sha256('new b')]);
});

it('keeps the pin of an unavailable source with a warning, but cannot update it', async () => {
  const { lock, using, url, files, pins } = await lockedProject();
  files['/a'] = { status: 500 };
  expect(await lock(using('a', 'c'))).toMatchObject({ code: 0, stderr: expect.stringContaining('HTTP 500') });
  expect(pins()[`${url}/a`]).toBe(sha256('a'));
  expect(await lock(using('a', 'c'), '--update')).toMatchObject({ code: 1 });
});

it.each<[string, ServedFile]>([
  ['HTTP 404', { status: 404 }],
  ['login', { status: 401 }],
  ['is empty', file('')],
  ['is a web page', file('\n<!DOCTYPE html><html>')],
  ['curl: (18)', { ...file('truncated'), cutAt: 3, cutAlways: true }],
])('pins nothing if a download fails: %s', async (cause, served) => {
  const { lock, using, files, text, before } = await lockedProject();
  files['/d'] = served;
  expect(await lock(using('c', 'd'))).toMatchObject({ code: 1, stderr: expect.stringContaining(cause) });
  expect(text()).toBe(before);
});

it('gives another inventory in the same directory its own lock file', async () => {
  const { lock, using, folder, text, before } = await lockedProject();
  copyFileSync(join(folder, 'hosts.ts'), join(folder, 'staging.ts'));
  expect((await lock(using('c'), '-i', 'staging.ts')).stdout).toContain('Wrote staging.konverge.lock');
  expect(text()).toBe(before);
});

it('writes through a link', async () => {
  const { lock, using, lockPath, pins } = await lockedProject();
  renameSync(lockPath, `${lockPath}.shared`);
  symlinkSync(`${lockPath}.shared`, lockPath);
  await lock(using('c'));
  expect([lstatSync(lockPath).isSymbolicLink(), Object.values(pins())]).toEqual([true, [sha256('c')]]);
});

it('neither lock nor site uses or overwrites a file with a merge conflict', async () => {
  const { lock, run, using, lockPath, text, before } = await lockedProject();
  const conflict = `${before}<<<<<<< HEAD\n=======\n>>>>>>> other\n`;
  writeFileSync(lockPath, conflict);
  for (const result of [await lock(using('c')), await run(playbookCommand(site))]) {
    expect(result).toMatchObject({ code: 3, stderr: expect.stringMatching(/konverge\.lock:6: .*merge conflict/) });
  }
  expect(text()).toBe(conflict);
});
