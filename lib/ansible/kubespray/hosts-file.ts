import { isSecret } from '../../core/secret.ts';
import { formatOrigin, type Origin } from '../../inventory/tree.ts';
import type { HostEntry } from '../../inventory/types.ts';
import type { Survey } from '../read-inventory.ts';
import type { Translated } from './translate.ts';

/** Not in the text itself, so that nobody takes it for an import of this file's. */
const door = 'konverge/cluster';

type Own = ReadonlyMap<string, readonly Translated[]>;

/** hosts.ts of these hosts and groups. Passwords are not in it: `-k` and `-K` ask for them. */
export function hostsText({ file, hosts, groups, originOf }: Survey, own: Own): string {
  const entries = Object.entries(hosts).map(([name, entry]) => {
    const vars = varsOf(own.get(name) ?? []);
    const said = Object.keys(vars).length === 0 ? entry : { ...entry, vars };
    return `    ${keyText(name)}: ${literal(withoutSecrets(said))}, // ${line(originOf(name))}`;
  });
  // Kubespray's own groups are ours by other names.
  const kept = Object.entries(groups).filter(([name]) => !/^(?:kube|k8s)[-_]|^calico[-_]rr$/.test(name));
  const members = kept.map(([name, names]) => `    ${keyText(name)}: ${literal(names)},`);
  return `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from '${door}';

/** From ${file}. \`address\` is the one inside the cluster's network. */
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: {
${entries.join('\n')}
  },
  groups: {
${members.join('\n')}
  },
});
`;
}

const line = ({ file, line: number }: Origin): string =>
  formatOrigin(number === undefined ? { file } : { file, line: number });

function varsOf(settings: readonly Translated[]): Readonly<Record<string, unknown>> {
  const vars: Record<string, unknown> = {};
  for (const { ours, value } of settings) {
    const nested = ours.slice(1).reduceRight<unknown>((child, key) => ({ [key]: child }), value);
    const [top = ''] = ours;
    vars[String(top)] = merged(vars[String(top)], nested);
  }
  return vars;
}

function merged(under: unknown, over: unknown): unknown {
  if (!isPlain(under) || !isPlain(over)) return over;
  const keys = Object.keys(over).map((key) => [key, merged(under[key], over[key])]);
  return { ...under, ...Object.fromEntries(keys) };
}

const isPlain = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !isSecret(value);

function withoutSecrets(value: unknown): unknown {
  if (!isPlain(value)) return value;
  const kept = Object.entries(value).filter(([, child]) => child !== undefined && !isSecret(child));
  return Object.fromEntries(kept.map(([key, child]) => [key, withoutSecrets(child)]));
}

/** Whether a password of the host is left out. */
export const hasPassword = ({ ssh, become }: HostEntry): boolean =>
  ssh?.password !== undefined || become?.password !== undefined;

/** A value as TypeScript writes it. */
function literal(value: unknown): string {
  if (typeof value === 'string')
    return `'${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'").replaceAll('\n', '\\n')}'`;
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`;
  if (!isPlain(value)) return JSON.stringify(value) ?? 'undefined';
  const parts = Object.entries(value).map(([key, child]) => `${keyText(key)}: ${literal(child)}`);
  return parts.length === 0 ? '{}' : `{ ${parts.join(', ')} }`;
}

const keyText = (key: string): string => (/^[A-Za-z_$][\w$]*$/.test(key) ? key : literal(key));
