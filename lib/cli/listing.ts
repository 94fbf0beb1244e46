import { listConnectionSettings } from '../connection/index.ts';
import { formatCount } from '../core/count.ts';
import { asKonvergeError, badInput } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { didYouMean } from '../core/suggest.ts';
import { assertConnectable } from '../inventory/host-inventory.ts';
import type { LoadedInventory, ShownVar } from '../inventory/index.ts';
import type { Host, HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';
import { collapseHostRanges } from '../report/host-names.ts';

/** Formats `--list-tasks`, `--list-hosts` or `--list-tags` for the plays that a run with the same flags would execute. */
export function formatListing<V>(
  kind: 'tasks' | 'hosts' | 'tags',
  playbook: string,
  plays: readonly Play<V>[],
): string {
  if (kind === 'hosts') return unique(plays.flatMap((play) => play.hosts.map((host) => host.name))).join('\n');
  if (kind === 'tags') return unique(plays.flatMap(collectTags)).toSorted().join('\n');
  return [`playbook ${playbook}`, ...plays.flatMap(formatPlay)].join('\n');
}

/** Returns the tags of a play and of its steps. */
export const collectTags = <V>(play: Play<V>): readonly string[] => [
  ...(play.options.tags ?? []),
  ...play.steps.flatMap(({ tags, taskTags = [] }) => [...tags, ...taskTags]),
];

function formatPlay<V>(play: Play<V>, index: number): readonly string[] {
  const { serial, oneByOne, tags = [] } = play.options;
  const sequential = play.hosts.filter((host) => oneByOne?.hosts.some(({ name }) => name === host.name));
  const sequentialNote = sequential.length < 2 ? '' : `; one by one: ${formatHosts(sequential)}`;
  const serialNote = serial === undefined ? '' : `, serial ${[serial].flat().join(', ')}`;
  const width = Math.max(...play.steps.map((step) => step.role.length));
  const steps = play.steps.map((step) => {
    const hosts = play.hosts.filter((host) => step.isFor(host));
    const only = hosts.length < play.hosts.length ? `  only ${formatHosts(hosts)}` : '';
    return `    ${step.role.padEnd(width)}  [${unique([...tags, ...step.tags]).join(', ')}]${only}`;
  });
  return [
    '',
    `  ${index + 1}. ${play.title}${serialNote}`,
    `     ${formatHosts(play.hosts)}${sequentialNote}`,
    ...steps,
  ];
}

function formatHosts(hosts: readonly HostView[]): string {
  const names = collapseHostRanges(hosts.map((host) => host.name));
  return `${names.join(' ')}${names.length < hosts.length ? `  (${formatCount(hosts.length, 'host')})` : ''}`;
}

const unique = (values: readonly string[]): readonly string[] => [...new Set(values)];

/** Formats `--show-vars`: the host's connection settings and vars, each with its source. Secrets are redacted. */
export async function formatVarsListing(name: string, inventory: LoadedInventory): Promise<string> {
  const host = inventory.hosts.find((candidate) => candidate.name === name);
  if (host === undefined) {
    const names = inventory.hosts.map((candidate) => candidate.name);
    throw badInput(`--show-vars: unknown host '${name}'`, {
      fix: didYouMean(name, names) ?? `use one of ${names.join(', ')}`,
    });
  }
  const vars =
    formatVars(inventory.showVars(name) ?? []) || '# no vars: only those that a schema in hosts.ts declares are shown';
  return `${await formatConnectionSettings(host)}\n\n${vars}`;
}

/** Reports an error as a comment, so that an invalid ssh_config does not hide the vars. */
async function formatConnectionSettings(host: Host): Promise<string> {
  try {
    assertConnectable(host);
    const settings = await listConnectionSettings(host);
    return formatVars(settings.map((setting) => ({ ...setting, value: redact(JSON.stringify(setting.value)) })));
  } catch (error) {
    const { message, details } = asKonvergeError(error);
    return `# cannot resolve the connection settings: ${message}; ${details.fix ?? ''}`;
  }
}

/** A longer line, such as one with a certificate, does not move the comments of the others. */
const maxAlignedWidth = 100;

function formatVars(vars: readonly ShownVar[]): string {
  const width = vars
    .map(({ path, value }) => `${path}: ${value}`.length)
    .reduce((widest, length) => (length > maxAlignedWidth ? widest : Math.max(widest, length)), 0);
  return vars.map(({ path, value, origin }) => `${`${path}: ${value}`.padEnd(width)}  # ${origin}`).join('\n');
}
