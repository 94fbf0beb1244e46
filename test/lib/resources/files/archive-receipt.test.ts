import { expect, test } from 'vitest';
import { parseArchive } from '../../../../lib/resources/files/archive-state.ts';

test('a receipt that sha256sum itself wrote, as earlier versions had it do, is read with its backslashes', () => {
  const sum = 'a'.repeat(64);
  const { receipt } = parseArchive(Buffer.from(`\\${sum}  /opt/a\\\\b\n${sum}  /opt/c\\d\n--\n--\n`));
  expect([...receipt.keys()]).toEqual(['/opt/a\\b', '/opt/c\\d']);
});
