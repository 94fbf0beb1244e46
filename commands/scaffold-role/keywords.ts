// Turns each keyword of a play and of a role's entry into an option of the port's play, or else into a TODO.

import type { RoleOutline } from '../../lib/ansible/steps/events.ts';
import { getOwn } from '../../lib/core/objects.ts';

type Use = RoleOutline['uses'][number];
type Keyword = Use['playKeywords'][number];

/** Other parts of the scaffold deal with these, or they do not affect the role. */
const handled: ReadonlySet<string> = new Set([
  'name',
  'hosts',
  'serial',
  'tags',
  'when',
  'vars',
  'vars_files',
  'gather_facts',
  'roles',
  'tasks',
  'block',
  'args',
]);

const hints: Readonly<Record<string, string>> = {
  become: 'The port runs as root.',
  become_user: 'The port runs as root, so pass `user`, `owner` or `becomeUser` to its resources.',
  remote_user: "The port uses that login only if all of the host's plays do.",
  environment: 'Pass `env` to commands, and `environment` to ansibleTask.',
  run_once: 'The port runs on every host, unless you select `.first` of them.',
  delegate_to: 'Use `on(HOST)`, or `locally` for localhost.',
  connection: "The port uses the inventory's connection.",
  no_log: 'Declare the secrets with secretString().',
  pre_tasks: 'They stay in the Ansible step, so check the order.',
  post_tasks: 'They stay in the Ansible step, so check the order.',
  handlers: 'The port cannot notify them.',
};

/** Returns undefined for a value with Jinja, too. */
function toOption({ name, value }: Keyword): readonly [string, boolean | number] | undefined {
  if (name === 'any_errors_fatal' && typeof value === 'boolean') return ['anyErrorsFatal', value];
  if (name === 'max_fail_percentage' && /^\d+(?:\.\d+)?%?$/.test(String(value)))
    return ['maxFailPercent', Number.parseFloat(String(value))];
  return name === 'throttle' && typeof value === 'number' && value > 0 ? ['throttle', value] : undefined;
}

const isBecome = ({ name, value }: Keyword): boolean => name === 'become' && value === true;

export function convertKeywords({ playKeywords, entryKeywords, isRoot }: Use): {
  readonly options: readonly string[];
  readonly todos: readonly string[];
} {
  const all = [...playKeywords, ...entryKeywords];
  const listTodos = (owner: string, keywords: readonly Keyword[]): readonly string[] =>
    keywords
      .filter((keyword) => !handled.has(keyword.name) && !isBecome(keyword) && toOption(keyword) === undefined)
      .map(
        ({ name, value }) =>
          `${owner} has ${name}${value === undefined ? '' : `: ${value}`}. ${getOwn(hints, name) ?? 'The port lacks it.'}`,
      );
  const lacksBecome = !isRoot && !all.some(({ name }) => name === 'become');
  const options = new Map(all.map(toOption).filter((option) => option !== undefined));
  const todos = new Set([
    ...listTodos('the play', playKeywords),
    ...listTodos("the role's entry", entryKeywords),
    ...(lacksBecome ? ['tasks without `become` run as the login user in this play. The port runs as root.'] : []),
  ]);
  return { options: [...options].map(([name, value]) => `${name}: ${value}`), todos: [...todos] };
}
