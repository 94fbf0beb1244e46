// Writes the plays that run a port where the playbook has used its role.

import type { RoleOutline } from '../../lib/ansible/steps/events.ts';
import type { AnsibleRepository } from '../../lib/inventory/types.ts';
import { parsePattern } from '../../lib/select/patterns.ts';
import { convertKeywords } from './keywords.ts';
import { type PortNames, toComment, toList, toLiteral } from './source-text.ts';

type Use = RoleOutline['uses'][number];
type Groups = AnsibleRepository['mapping'];

/** What the names in a host pattern can refer to. */
interface Targets {
  readonly groups: Groups;
  readonly hosts: readonly string[];
}

export interface PortPlays {
  readonly lines: readonly string[];
  /** Whether they belong before the playbook's step, or else after it. */
  readonly areFirst: boolean;
}

const unknownUse: Use = {
  play: '',
  pattern: '',
  hosts: [],
  serial: [],
  tags: [],
  conditions: [],
  vars: [],
  playKeywords: [],
  entryKeywords: [],
  isRoot: true,
};

export function buildPlays(role: RoleOutline, names: PortNames, targets: Targets): PortPlays {
  const { uses, tasksBefore, tasksAfter } = role;
  const plays = new Set((uses.length > 0 ? uses : [unknownUse]).map((use) => formatPlay(use, names, targets)));
  const areFirst = tasksBefore <= tasksAfter;
  const order = areFirst ? `before ${tasksBefore}` : `after ${tasksAfter}`;
  const todo = `TODO: check the order. The port runs ${order} of the tasks that ${areFirst ? 'preceded' : 'followed'} ${role.name}.`;
  const isMoved = Math.min(tasksBefore, tasksAfter) > 0;
  return { lines: [...(isMoved ? toComment(todo) : []), ...plays], areFirst };
}

function formatPlay(use: Use, names: PortNames, targets: Targets): string {
  const { play, pattern, hosts, serial, tags, includeTags = [], conditions, vars } = use;
  const hostSet = formatHostSet(pattern, targets.groups);
  const condition = hostSet === undefined ? formatCondition(pattern, targets) : undefined;
  const keywords = convertKeywords(use);
  const options = [
    ...(tags.length > 0 ? [`tags: [${toList(tags)}]`] : []),
    ...(hostSet === undefined && pattern !== '' ? [`when: (host) => ${condition ?? formatNames(hosts)}`] : []),
  ];
  const step = `${names.role}.for(roleVars(${names.vars})${options.length === 0 ? '' : `, { ${options.join(', ')} }`})`;
  const sizes = serial.every((size) => /^[1-9]\d*%?$/.test(size)) ? serial : [];
  const batches = sizes.map((size) => (size.endsWith('%') ? toLiteral(size) : size)).join(', ');
  const todos = [
    hostSet === undefined &&
      condition === undefined &&
      (pattern === '' ? 'select the hosts. No play names the role.' : `select the hosts of the pattern ${pattern}`),
    sizes !== serial && `set serial, which is ${serial.join(', ')} in the playbook`,
    conditions.length > 0 && `the playbook runs the role only when: ${conditions.join(' and ')}`,
    vars.length > 0 && `pass the vars that the playbook sets for the role: ${vars.join(', ')}`,
    includeTags.some((tag) => !tags.includes(tag)) && `its include_role has the tags ${includeTags.join(', ')}`,
    ...keywords.todos,
  ];
  const playOptions = [...(batches === '' ? [] : [`serial: [${batches}]`]), ...keywords.options].join(', ');
  const title = toLiteral(play === '' || play === pattern ? names.name : `${play}: ${names.name}`);
  return [
    ...todos.flatMap((todo) => (todo === false ? [] : toComment(`TODO: ${todo}`))),
    `play(${title}, ${hostSet ?? 'all'}, [${step}]${playOptions === '' ? '' : `, { ${playOptions} }`}),`,
  ].join('\n');
}

/** Returns undefined unless the pattern is a list of groups that hosts.ts has. */
function formatHostSet(pattern: string, groups: Groups): string | undefined {
  if (pattern === 'all' || pattern === '*') return 'all';
  const parts = pattern.split(/[,:]/).map((part) => part.trim());
  const names = parts.flatMap((part) => [...groups].find(([, sources]) => sources.join() === part)?.[0] ?? []);
  return names.length === parts.length ? `group(${toList(names)})` : undefined;
}

const formatNames = (hosts: readonly string[]): string =>
  hosts.length === 0 ? 'false' : `[${toList(hosts)}].includes(host.name)`;

/** A host also has the groups that hosts.ts does not list, such as those of a plugin. Returns undefined unless all names are plain. */
function formatCondition(pattern: string, { groups, hosts }: Targets): string | undefined {
  const items = parsePattern(pattern);
  const isPlain = (name: string): boolean =>
    hosts.includes(name) ||
    (/^[\w.-]+$/.test(name) &&
      !['ungrouped', 'localhost', '127.0.0.1'].includes(name) &&
      (groups.get(name)?.join() ?? name) === name);
  if (items.length === 0 || !items.every(({ name }) => isPlain(name))) return undefined;
  const formatTest = (name: string, isNegated: boolean): string => {
    if (name === 'all') return String(!isNegated);
    if (hosts.includes(name)) return `host.name ${isNegated ? '!==' : '==='} ${toLiteral(name)}`;
    return `${isNegated ? '!' : ''}host.groups.includes(${toLiteral(name)})`;
  };
  const listTests = (operator: string): readonly string[] =>
    items.filter(({ op }) => op === operator).map(({ name }) => formatTest(name, operator === '!'));
  const added = listTests('+');
  return [...(added.length > 1 ? [`(${added.join(' || ')})`] : added), ...listTests('&'), ...listTests('!')].join(
    ' && ',
  );
}

/** Returns the entries for the option `roleVars`. The user has yet to select the hosts of a missing or computed pattern. */
export function listRoleVarsEntries(uses: readonly Use[], names: PortNames): readonly string[] {
  const patterns = uses.length === 0 ? ['all'] : uses.map(({ pattern }) => (pattern.includes('{') ? 'all' : pattern));
  return [...new Set(patterns)].map((pattern) => `{ schema: ${names.vars}, hosts: ${toLiteral(pattern)} },`);
}
