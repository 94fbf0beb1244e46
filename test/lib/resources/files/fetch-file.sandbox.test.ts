import { existsSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { fetch } from '../../../../lib/resources/files/fetch-file.ts';
import { makeTree, modeAndOwner, readTree } from '../../../support/file-trees.ts';
import {
  changedOnly,
  converge,
  localWriter,
  noPriorChanges,
  probeOn,
  shells,
  tempDir,
} from '../../../support/resource-harness.ts';

const host = { name: 'local' };

it.each(shells)('keeps a private copy for each host, under %s', async (shell) => {
  const dir = makeTree(await tempDir(), { f: 'one', link: '-> f' });
  const make = (mode?: number) => fetch(`${dir}/link`, { into: `${dir}/copies`, host, ...(mode && { mode }) });
  const copy = `${dir}/copies/local${dir}/link`;
  expect(make().diff(await probeOn(shell, make()), noPriorChanges)).toEqual([{ path: `copy to ${copy}` }]);
  expect(existsSync(`${dir}/copies`)).toBe(false);
  await converge(shell, make());
  expect([modeAndOwner(copy), modeAndOwner(dir, 'copies')]).toEqual(['600 0:0', '700 0:0']);
  expect(await converge(shell, make())).toEqual([]);
  expect(await converge(shell, make(0o644))).toMatchObject([{ from: '0600', to: '0644' }]);
  writeFileSync(`${dir}/f`, 'two');
  await converge(shell, make());
  expect(readTree(`${dir}/copies/local${dir}`)).toEqual({ link: 'two' });
});

it.each(['missing', 'd'])('keeps the old copy if the source is %s', async (name) => {
  const dir = makeTree(await tempDir(), { d: '/', 'out/copy': 'old' });
  await expect(converge('dash', fetch(`${dir}/${name}`, { to: pathToFileURL(`${dir}/out/copy`) }))).rejects.toThrow(
    'does not exist',
  );
  expect(readTree(`${dir}/out`)).toEqual({ copy: 'old' });
  expect(await converge('dash', fetch(`${dir}/missing`, { to: `${dir}/out/copy`, ifExists: true }))).toEqual([]);
});

it('accepts a file that grows after it was copied', async () => {
  const dir = makeTree(await tempDir(), { log: 'one two', copy: 'one' });
  const resource = fetch(`${dir}/log`, { to: `${dir}/copy` });
  expect(resource.diff(await probeOn('dash', resource), changedOnly(resource))).toEqual([]);
});

it("does not overwrite another host's copy", async () => {
  const dir = makeTree(await tempDir(), { f: 'x' });
  for (const resource of [fetch(`${dir}/f`, { to: `${dir}/copy` }), fetch(`${dir}/f`, { into: dir, host })]) {
    await converge('dash', resource);
    const other = { ...localWriter(), host: 'other' };
    await expect(resource.apply(other, await probeOn('dash', resource), noPriorChanges)).rejects.toMatchObject({
      code: 'Refused',
    });
  }
});

it.each(['f/below', 'd'])('reports that it cannot write %s on the controller', async (to) => {
  const dir = makeTree(await tempDir(), { f: 'x', d: '/' });
  await expect(converge('dash', fetch(`${dir}/f`, { to: `${dir}/${to}` }))).rejects.toThrow('on the controller');
  expect(readTree(dir)).toEqual({ f: 'x', d: '/' });
});

it.each([{ to: '' }, { into: 'x', host: { name: '..' } }])('rejects the destination %j', (options) => {
  expect(() => fetch('/etc/hosts', options)).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
