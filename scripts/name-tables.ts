import { writeFileSync } from 'node:fs';
import { nameLists, newestMinor } from '../kube/kubeadm/upstream-names.ts';
import { readPrograms, readSource } from './name-tables/release.ts';
import { formatNameLists, withChanges } from './name-tables/update.ts';

// Adds the next minor version of Kubernetes to the tables of flags, gates, plugins and fields. See docs/maintaining.md.

const [programs, source, ...extra] = process.argv.slice(2);
const minor = newestMinor + 1;
if (programs === undefined || source === undefined || extra.length > 0) {
  console.error(
    `usage: scripts/name-tables.ts PROGRAMS SOURCE, the folders with the binaries and the source of 1.${minor}`,
  );
  process.exitCode = 2;
} else {
  const changes = new Map(Object.entries({ ...readPrograms(programs, minor), ...readSource(source, minor) }));
  const lists = Object.entries(nameLists).map(
    ([title, list]) => [title, withChanges(list, changes.get(title) ?? new Map())] as const,
  );
  writeFileSync(
    new URL('../kube/kubeadm/upstream-names.ts', import.meta.url),
    formatNameLists(Object.fromEntries(lists), minor),
  );
}
