import { formatCount } from '../core/count.ts';
import { groupBy } from '../core/objects.ts';
import { redact } from '../core/secret.ts';
import type { Undeclared } from './events.ts';
import { formatHostList } from './host-names.ts';
import { printable } from './printable.ts';

/** Returns the name by which a project accepts the item, such as `user ada`. */
export const undeclaredTitle = ({ kind, name }: Undeclared): string => `${kind} ${name}`;

export const formatUndeclaredCount = (items: readonly Undeclared[]): string =>
  `${formatCount(items.length, 'item')} no longer declared`;

/** Returns a line for the arguments of `ensure`. */
export function formatRemovalLine(item: Undeclared): string {
  const { removal, caution } = item;
  const comment = `// ${undeclaredTitle(item)}${caution === undefined ? '' : ` (${caution})`}`;
  const line = removal === undefined ? `${comment}: remove it by hand` : `${removal}, ${comment}`;
  // A line break in a name would end the comment.
  return printable(redact(line).replaceAll(/[\n\r\u2028\u2029]/g, ' '));
}

/** Hosts with the same items share a list. The lines are code, and must not be wrapped. */
export function formatUndeclared(items: readonly Undeclared[] = []): string {
  const [first] = items;
  if (first === undefined) return '';
  const byHost = [...groupBy(items, ({ host }) => host)];
  const lists = groupBy(byHost, ([, own]) => own.map((item) => `  ${formatRemovalLine(item)}`).join('\n'));
  return [
    ...[...lists].map(
      ([list, hosts]) =>
        `No longer declared by this playbook, but still on ${formatHostList(hosts.map(([host]) => host))}:\n${list}`,
    ),
    'To remove an item, pass its line to ensure() in a role of those hosts.',
    `To keep it, add its name to konverge.accept in package.json, such as ${JSON.stringify(printable(undeclaredTitle(first)))}.`,
    'If it has moved to another playbook, run that one.',
  ].join('\n');
}
