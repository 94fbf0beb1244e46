// Writes the plays that run a port where the playbook has used its role.

import type { RoleOutline } from '../../lib/ansible/steps/events.ts';
import type { AnsibleRepository } from '../../lib/inventory/types.ts';
import { type PortNames, toComment, toList, toLiteral } from './source-text.ts';

type Use = RoleOutline['uses'][number];
type Groups = AnsibleRepository['mapping'];

export interface PortPlays {
  readonly lines: readonly string[];
  /** Whether they belong before the playbook's step, or else after it. */
  readonly areFirst: boolean;
}

const unknownUse: Use = { play: '', pattern: '', hosts: [], serial: [], tags: [], conditions: [], vars: [] };

export function buildPlays(role: RoleOutline, names: PortNames, groups: Groups): PortPlays {
  const { uses, tasksBefore, tasksAfter } = role;
  const plays = new Set((uses.length > 0 ? uses : [unknownUse]).map((use) => formatPlay(use, names, groups)));
  const areFirst = tasksBefore <= tasksAfter;
  const order = areFirst ? `before ${tasksBefore}` : `after ${tasksAfter}`;
  const todo = `TODO: check the order. The port runs ${order} of the tasks that ${areFirst ? 'preceded' : 'followed'} ${role.name}.`;
  const isMoved = Math.min(tasksBefore, tasksAfter) > 0;
  return { lines: [...(isMoved ? toComment(todo) : []), ...plays], areFirst };
}

function formatPlay(use: Use, names: PortNames, groups: Groups): string {
  const { play, pattern, hosts, serial, tags, includeTags = [], conditions, vars } = use;
  const hostSet = formatHostSet(pattern, groups);
  const options = [
    ...(tags.length > 0 ? [`tags: [${toList(tags)}]`] : []),
    ...(hostSet === undefined && hosts.length > 0 ? [`when: ({ name }) => [${toList(hosts)}].includes(name)`] : []),
  ];
  const step = `${names.role}.for(({ vars }) => vars${options.length === 0 ? '' : `, { ${options.join(', ')} }`})`;
  const sizes = serial.every((size) => /^[1-9]\d*%?$/.test(size)) ? serial : [];
  const batches = sizes.map((size) => (size.endsWith('%') ? toLiteral(size) : size)).join(', ');
  const todos = [
    hostSet === undefined &&
      (pattern === '' ? 'select the hosts. No play names the role.' : `select the hosts of the pattern ${pattern}`),
    sizes !== serial && `set serial, which is ${serial.join(', ')} in the playbook`,
    conditions.length > 0 && `the playbook runs the role only when: ${conditions.join(' and ')}`,
    vars.length > 0 && `pass the vars that the playbook sets for the role: ${vars.join(', ')}`,
    includeTags.some((tag) => !tags.includes(tag)) && `its include_role has the tags ${includeTags.join(', ')}`,
  ];
  const title = toLiteral(play === '' || play === pattern ? names.name : `${play}: ${names.name}`);
  return [
    ...todos.flatMap((todo) => (todo === false ? [] : toComment(`TODO: ${todo}`))),
    `play(${title}, ${hostSet ?? 'all'}, [${step}]${batches === '' ? '' : `, { serial: [${batches}] }`}),`,
  ].join('\n');
}

/** Returns undefined unless the pattern is a list of groups that hosts.ts has. */
function formatHostSet(pattern: string, groups: Groups): string | undefined {
  if (pattern === 'all' || pattern === '*') return 'all';
  const parts = pattern.split(/[,:]/).map((part) => part.trim());
  const names = parts.flatMap((part) => [...groups].find(([, sources]) => sources.join() === part)?.[0] ?? []);
  return names.length === parts.length ? `group(${toList(names)})` : undefined;
}
