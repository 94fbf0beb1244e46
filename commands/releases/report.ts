// Formats the result of `releases --check`.

import { getBundleUrl } from '../../cluster/core/mirrors.ts';
import { findSecurityFix } from '../../kube/releases/index.ts';
import { groupBy } from '../../lib/core/objects.ts';
import { compareVersions } from '../../lib/core/version.ts';
import type { LoadedInventory } from '../../lib/inventory/index.ts';
import { quote } from '../../lib/script/sh.ts';
import type { CheckedVersion } from './check.ts';

type ShowVars = LoadedInventory['showVars'];

function formatVersion({ key, version, newer, failures }: CheckedVersion): string {
  const newest = newer.at(-1);
  const unchanged = failures.length > 0 ? 'could not be checked' : 'is the newest on its source';
  const line = `${key} ${version} ${newest === undefined ? unchanged : `-> ${newest}`}`;
  const missing = findSecurityFix(key, newest ?? version);
  if (missing !== undefined) return `${line}; it lacks ${missing.description}`;
  const gained = findSecurityFix(key, version);
  return gained === undefined ? line : `${line}, with ${gained.description}`;
}

/** Returns the file that sets a version. A default belongs beside the Kubernetes version that selects it. */
function findFile(shown: ReturnType<ShowVars> = [], key: string): string {
  const originOf = (name: string): string | undefined =>
    shown.find(({ path, origin }) => path === `versions.${name}` && origin !== 'default')?.origin;
  return (originOf(key) ?? originOf('kubernetes') ?? 'the vars').replace(/(?::\d+){1,2}$/, '');
}

function formatEdits(outdated: readonly CheckedVersion[], showVars: ShowVars): readonly string[] {
  const byHost = groupBy(
    outdated.flatMap((result) => result.hosts.map(({ name }) => ({ name, result }))),
    ({ name }) => name,
  );
  const edits = [...byHost].flatMap(([name, entries]) => {
    const shown = showVars(name);
    return entries.map(({ result: { key, newer } }) => ({
      file: findFile(shown, key),
      key,
      version: newer.at(-1) ?? '',
    }));
  });
  return [...groupBy(edits, ({ file }) => file)].flatMap(([file, inFile]) => [
    `Set in ${file}:`,
    'versions:',
    // Hosts that share the file can have different mirrors, of which one lags behind.
    ...[...groupBy(inFile, ({ key }) => key)].map(
      ([key, all]) => `  ${key}: "${all.map(({ version }) => version).toSorted(compareVersions)[0]}"`,
    ),
    '',
  ]);
}

/** `inventory` is the value of `--inventory`. */
export function formatReport(
  results: readonly CheckedVersion[],
  showVars: ShowVars,
  inventory: string | undefined,
): string {
  const lines = [...new Set(results.map(formatVersion))];
  const outdated = results.filter(({ newer }) => newer.length > 0);
  if (outdated.length === 0) return lines.join('\n');
  const command = (name: string): string =>
    `\`npx konverge ${name}${inventory === undefined ? '' : ` -i ${quote(inventory)}`}\``;
  const hasBundle = outdated.some(({ hosts: [{ vars }] }) => getBundleUrl(vars) !== undefined);
  const next = `Then run ${command('lock')}${hasBundle ? ', make and serve a new bundle, and run' : ' and'} ${command('upgrade')}.`;
  return [...lines, '', ...formatEdits(outdated, showVars), next].join('\n');
}
