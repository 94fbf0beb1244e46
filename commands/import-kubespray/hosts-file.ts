import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';
import { isPlainMap } from '../../lib/core/objects.ts';
import { isSecret } from '../../lib/core/secret.ts';
import { formatOrigin, type Origin } from '../../lib/inventory/tree.ts';
import { nestVars, type VarsByName } from '../init/place-vars.ts';
import type { TranslatedVar } from './translate.ts';

/** Kept out of the template, so that import scanners do not take it for an import of this file. */
const clusterModule = 'konverge/cluster';

/** Renders hosts.ts. Passwords are omitted; `-k` and `-K` prompt for them. */
export function renderHostsFile(
  { file, hosts, groups, locate }: AnsibleInventory,
  hostVars: VarsByName<TranslatedVar>,
): string {
  const hostLines = Object.entries(hosts).map(([name, entry]) => {
    const vars = hostVars.get(name) ?? [];
    const withVars = vars.length === 0 ? entry : { ...entry, vars: nestVars(vars) };
    return `    ${formatKey(name)}: ${formatLiteral(withoutSecrets(withVars))}, // ${formatFileLine(locate(name))}`;
  });
  // Kubespray's groups are already present under their konverge names.
  const groupLines = Object.entries(groups)
    .filter(([name]) => !/^(?:kube|k8s)[-_]|^calico[-_]rr$/.test(name))
    .map(([name, members]) => `    ${formatKey(name)}: ${formatLiteral(members)},`);
  return `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from '${clusterModule}';

/** Imported from ${file}. \`address\` is the host's address in the cluster network. */
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: {
${hostLines.join('\n')}
  },
  groups: {
${groupLines.join('\n')}
  },
});
`;
}

/** Names the Kubespray var and its location, or the reason for a value that no var sets. */
export const formatSource = ({ name, origin }: Pick<TranslatedVar, 'name' | 'origin'>): string =>
  origin.file === '' ? name : `${name}, ${formatFileLine(origin)}`;

const formatFileLine = ({ file, line }: Origin): string => formatOrigin(line === undefined ? { file } : { file, line });

function withoutSecrets(value: unknown): unknown {
  if (!isPlainMap(value)) return value;
  const entries = Object.entries(value).filter(([, child]) => child !== undefined && !isSecret(child));
  return Object.fromEntries(entries.map(([key, child]) => [key, withoutSecrets(child)]));
}

/** Formats a value as a TypeScript literal. */
function formatLiteral(value: unknown): string {
  if (typeof value === 'string')
    return `'${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'").replaceAll('\n', '\\n')}'`;
  if (Array.isArray(value)) return `[${value.map(formatLiteral).join(', ')}]`;
  if (!isPlainMap(value)) return JSON.stringify(value) ?? 'undefined';
  const properties = Object.entries(value).map(([key, child]) => `${formatKey(key)}: ${formatLiteral(child)}`);
  return properties.length === 0 ? '{}' : `{ ${properties.join(', ')} }`;
}

const formatKey = (key: string): string => (/^[A-Za-z_$][\w$]*$/.test(key) ? key : formatLiteral(key));
