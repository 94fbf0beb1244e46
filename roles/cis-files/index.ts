import { z } from 'zod';
import { type AnyResource, attributes, defineRole } from '../../lib/index.ts';
import { groupBy } from '../../lib/internal.ts';
import { excessBits, type FileListing, fileListingProbe, fileSets } from './files.ts';

export const cisFilesVars = z.strictObject({});

/**
 * Restricts the modes and owners of the files that kubeadm and the kubelet's packages write. It only takes permissions
 * away and leaves modification times alone, so nothing restarts.
 */
export const cisFiles = defineRole({
  name: 'cis-files',
  vars: cisFilesVars,
  async run({ ensure, read }) {
    await ensure(listCorrections(await read(fileListingProbe())));
  },
});

/** Returns one resource for each file that violates the rule of any set that it is in. */
function listCorrections(listing: FileListing): readonly AnyResource[] {
  const violations = Object.entries(fileSets).flatMap(([name, { mode = 0o777, ownedByRoot = true }]) =>
    (listing.get(name) ?? [])
      .map((file) => ({
        path: file.path,
        excess: excessBits(file, mode),
        needsOwner: ownedByRoot && file.owner !== 'root:root',
      }))
      .filter(({ excess, needsOwner }) => excess !== 0 || needsOwner),
  );
  return [...groupBy(violations, ({ path }) => path)].map(([path, found]) => {
    const clearMode = found.reduce((bits, { excess }) => bits | excess, 0);
    return attributes(path, {
      ...(clearMode !== 0 && { clearMode }),
      ...(found.some(({ needsOwner }) => needsOwner) && { owner: 'root', group: 'root' }),
      ifExists: true,
    });
  });
}
