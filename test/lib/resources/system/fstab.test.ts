import { expect, test } from 'vitest';
import { commentOutSwap } from '../../../../lib/resources/system/swap-off.ts';

test.each([
  ['/dev/sda2\tnone swap sw 0 0', true],
  ['/swapfile   swap    swap    defaults', true],
  [' \tUUID=1 none swap', true],
  ['/dev/à none swap sw', true],
  ['#/dev/sdb1 none swap sw 0 0', false],
  ['  # /dev/sdb1 none swap sw 0 0', false],
  ['swap /swap ext4 defaults 0 0', false],
  ['/dev/sdb1 /mnt/a\\040swap ext4 swap', false],
  ['/dev/sdb1 none swapfs', false],
  ['/dev/à swap ext4 sw', false],
  ['broken swap', false],
  ['', false],
])('%j', (line, isSwap) => {
  const after = isSwap ? `#${line}` : line;
  expect(commentOutSwap(line)).toBe(after);
  expect(commentOutSwap(after)).toBe(after);
});
