import { listUnknownVars } from '../../lib/ansible/ignored-vars.ts';
import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';
import { formatCount } from '../../lib/core/count.ts';
import { groupBy } from '../../lib/core/objects.ts';
import { abbreviateNames } from '../../lib/inventory/problems.ts';
import { formatOrigin } from '../../lib/inventory/tree.ts';
import { isHarmless } from './harmless-vars.ts';
import { formatSource } from './hosts-file.ts';
import { createLookup, formatUntranslated, formatValue } from './translate.ts';
import type { HostTranslation } from './translate-inventory.ts';

/** Formats the import report. Every var of the inventory appears in it. */
export function formatImportReport(inventory: AnsibleInventory, byHost: ReadonlyMap<string, HostTranslation>): string {
  const { file, hosts, notes, problems } = inventory;
  const translations = [...byHost.values()];
  const converted = translations
    .flatMap(({ translated }) => translated)
    .map((variable) => [`${variable.path.join('.')}: ${formatValue(variable.value)}`, formatSource(variable)]);
  const manual = translations
    .flatMap(({ untranslated }) => untranslated)
    .map((variable) => `${formatUntranslated(variable)}  # ${formatOrigin(variable.origin)}`);
  const hostsWithPassword = Object.entries(hosts)
    .filter(([, { ssh, become }]) => ssh?.password !== undefined || become?.password !== undefined)
    .map(([name]) => name);
  // The import converts what the note about tainted control-plane nodes recommends.
  const remarks = [...problems, ...notes]
    .filter(({ message }) => !message.includes('taintControlPlanes'))
    .map(({ origin, path, message }) => `${[...path, message].join(': ')}  # ${formatOrigin(origin)}`);
  const { review, harmless } = classifyRest(translations);
  return [
    `${file}: ${formatCount(Object.keys(hosts).length, 'host')}`,
    ...formatSection('Converted settings', formatColumns(converted)),
    ...formatSection('Settings that cannot be converted', [...new Set(manual)]),
    ...formatSection('Other vars that are not converted; check whether they affect the cluster', review),
    ...formatSection('Other differences', [...new Set(remarks), ...listDifferences(inventory, translations)]),
    ...formatSection('Hosts whose passwords are not imported (use -k and -K to be prompted)', hostsWithPassword),
    ...formatSection('Vars that make no difference', harmless.length === 0 ? [] : [harmless.join(', ')]),
  ].join('\n');
}

/** Splits the vars that are neither converted nor reported. Values are omitted, because unknown ones may be secrets. */
function classifyRest(translations: readonly HostTranslation[]): {
  readonly review: readonly string[];
  readonly harmless: readonly string[];
} {
  const review = new Map<string, string>();
  const reported = new Set<string>();
  const rest = new Set<string>();
  for (const translation of translations) {
    const { vars, translated, untranslated } = translation;
    for (const { name } of [...translated, ...untranslated]) reported.add(name);
    const unknown = listUnknownVars(translation);
    for (const [name, { origin }] of vars) {
      if (unknown.includes(name) && !isHarmless(name, createLookup(vars), (other) => vars.has(other)))
        review.set(name, origin.file);
      else if (origin.line !== undefined && (unknown.includes(name) || !translation.unknown.includes(name)))
        rest.add(name);
    }
  }
  return {
    review: [...groupBy(review, ([, file]) => file)].map(
      ([file, entries]) => `${entries.map(([name]) => name).join(', ')}  # ${file}`,
    ),
    harmless: [...rest].filter((name) => !reported.has(name) && !review.has(name)).toSorted(),
  };
}

/** Lists the differences that no single var causes. */
function listDifferences({ groups }: AnsibleInventory, translations: readonly HostTranslation[]): readonly string[] {
  const paths = new Set(translations.flatMap(({ translated }) => translated.map(({ path }) => path.join('.'))));
  const unless = (path: string, text: string): readonly string[] => (paths.has(path) ? [] : [text]);
  const reflectors = groups['calico_rr'] ?? [];
  return [
    ...(paths.has('cluster.endpoint.vip') || paths.has('cluster.endpoint.host')
      ? []
      : ['every node reaches the API through its own haproxy, at a name in /etc/hosts']),
    ...([...paths].some((path) => path.startsWith('addons.'))
      ? ["add-ons are upstream's charts and manifests, so their defaults can differ"]
      : []),
    ...([...paths].some((path) => /^addons\.(?:cert-manager|.*\.(?:version|channel)$)/.test(path))
      ? ['some versions of add-ons have no built-in checksum; pin them with npx konverge lock -i NEWDIR/hosts.ts']
      : []),
    ...(reflectors.length === 0
      ? []
      : [`no route reflectors are set up on ${abbreviateNames(reflectors)} (calico_rr)`]),
    'cluster DNS has the tenth address of the service network instead of the third',
    'components without a converted version get the one that konverge selects for the Kubernetes version',
    ...unless('firewall', 'the host firewall is turned off; set firewall: rules to keep one'),
    ...unless('timezone', "the hosts' time zone is set to UTC; set timezone to keep another"),
    "chrony replaces the hosts' time service",
    ...unless('chrony.servers', 'the time comes from a public pool; set chrony.servers to use your own'),
  ];
}

const formatSection = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];

function formatColumns(rows: readonly (readonly string[])[]): readonly string[] {
  const width = Math.max(0, ...rows.map(([setting = '']) => setting.length));
  return [...new Set(rows.map(([setting = '', source = '']) => `${setting.padEnd(width)}  # ${source}`))];
}
