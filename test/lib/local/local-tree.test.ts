import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { localTree } from '../../../lib/local/local-tree.ts';
import { tempDir } from '../../support/resource-harness.ts';

/** Lists a directory that has these files and modes. */
async function list(modes: Record<string, number>, directoryMode = 0o755) {
  const dir = await tempDir();
  for (const [name, mode] of Object.entries(modes)) {
    writeFileSync(join(dir, name), '');
    chmodSync(join(dir, name), mode);
  }
  chmodSync(dir, directoryMode);
  return localTree('tree /srv', dir, { isExcluded: () => false, followLinks: false });
}

it('leaves out the metadata files of macOS and Windows', async () => {
  const files = { '.DS_Store': 0o644, '.env': 0o644, 'a.png': 0o644, 'a.png:Zone.Identifier': 0o644 };
  expect((await list(files)).entries.map(({ path }) => path)).toEqual(['.env', 'a.png']);
});

it('reports a source on a file system without modes', async () => {
  const { faults } = await list({ a: 0o777, b: 0o777 }, 0o777);
  expect(faults).toMatchObject([{ message: expect.stringContaining('has mode 0777') }]);
});

it.each([
  [{ a: 0o777, b: 0o666 }, 0o777],
  [{ a: 0o777 }, 0o755],
  [{ a: 0o755, b: 0o755 }, 0o755],
  [{}, 0o777],
])('accepts other modes: %j in %d', async (modes, directoryMode) => {
  expect((await list(modes, directoryMode)).faults).toEqual([]);
});
