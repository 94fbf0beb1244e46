import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findDiscardedResources } from '../../../../lib/cli/type-check/discarded.ts';
import { tempDir } from '../../../support/resource-harness.ts';

const source = `import { acceptNotes, command, file, main, pkg, service as unit, sh, user } from 'konverge';
// ••••• 😀 pkg('a');
export async function run({ ensure }, user) {
  await pkg('htop'); // discarded
  await ensure(
    pkg('git')
  );
  if (user) unit('nginx', {}); // discarded
  await sh\`reboot\`; // discarded
  command('a', {}); // discarded
  const config = file('/etc/a', {});
  acceptNotes(config, 'takeover');
  if (user) await ensure(config);
  user();
  await build();
}
const build = async () => pkg('curl');
await main(import.meta, site);`;

test('finds exactly the statements that discard a resource or a script', async () => {
  const file = join(await tempDir(), 'site.ts');
  writeFileSync(file, source);
  const expected = source.split('\n').flatMap((line, i) => (line.endsWith('discarded') ? String(i + 1) : []));
  expect((await findDiscardedResources([file])).map(({ at }) => at.split(':').at(-1))).toEqual(expected);
});
