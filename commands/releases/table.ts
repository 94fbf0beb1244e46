import {
  catalogueDate,
  checkCatalogueAge,
  defaultHelmVersion,
  hasEnded,
  knownMinors,
  securityFixes,
} from '../../kube/releases/index.ts';

const columns = ['containerd', 'runc', 'cniPlugins', 'crictl', 'nerdctl', 'buildkit', 'calico', 'etcd'] as const;

/** Formats the supported Kubernetes minor versions and their default component versions as a table, newest first. */
export function releasesTable(today: Date): string {
  const rows = knownMinors()
    .toReversed()
    .map(([, { set, endOfLife }]) => [
      set.kubernetes,
      `${endOfLife}${hasEnded({ endOfLife }, today) ? ' ended' : ''}`,
      ...columns.map((name) => set[name]),
      defaultHelmVersion(set.kubernetes),
    ]);
  const table = [['kubernetes', 'supported until', ...columns, 'helm'], ...rows];
  const widths = table[0]?.map((_, i) => Math.max(...table.map((row) => row[i]?.length ?? 0))) ?? [];
  const formatRow = (row: readonly string[]): string => row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join('  ');
  return [...table.map(formatRow), '', ...describeCatalogue(today)].map((line) => `${line.trimEnd()}\n`).join('');
}

const describeCatalogue = (today: Date): readonly string[] => [
  `Catalogue of ${catalogueDate}. These releases have security fixes; if yours is older, set one in versions, and run \`npx konverge lock\`:`,
  ...Object.entries(securityFixes).map(([name, { versions }]) => `  ${name} ${versions.join(', ')}`),
  ...checkCatalogueAge(today).map(({ message, fix }) => `note: ${message}; ${fix}`),
];
