import { expect, test } from 'vitest';
import { absent, pkg } from '../../../../lib/index.ts';
import { hostWithVendorPackage, runOnBox, vendorList } from './vendor-package.ts';

test("the host fails if a package's script leaves apt unable to read its sources", async () => {
  await expect(runOnBox(await hostWithVendorPackage(), pkg('editor'))).rejects.toMatchObject({
    code: 'NotInEffect',
    message: expect.stringContaining('Signed-By'),
    details: { fix: expect.stringContaining(`/etc/apt/sources.list.d/ours.list and ${vendorList}`) },
  });
});

test('a later step may remove the list', async () => {
  await expect(runOnBox(await hostWithVendorPackage(), pkg('editor'), absent(vendorList))).resolves.toBeUndefined();
});
