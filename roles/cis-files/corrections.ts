import { type AnyResource, attributes } from '../../lib/index.ts';
import { groupBy } from '../../lib/internal.ts';
import { excessBits, type FileListing, fileSets } from './files.ts';

/** Returns one resource for each file that violates the rule of any set that it is in. */
export function listCorrections(listing: FileListing): readonly AnyResource[] {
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
