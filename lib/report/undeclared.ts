import { formatCount } from '../core/count.ts';
import { groupBy } from '../core/objects.ts';
import { redact } from '../core/secret.ts';
import { printableJson } from '../core/terminal.ts';
import type { Undeclared } from './events.ts';
import { formatHostList } from './host-names.ts';
import { printable } from './printable.ts';
import { wrapText } from './wrap.ts';

/** Returns the name by which a project accepts the item, such as `user ada`. */
export const undeclaredTitle = ({ kind, name }: Undeclared): string => `${kind} ${name}`;

export const formatUndeclaredCount = (items: readonly Undeclared[]): string =>
  `${formatCount(items.length, 'item')} no longer declared`;

/** Returns a line for the arguments of `ensure`. It is a comment, unless it is safe to use without a look. */
export function formatRemovalLine(item: Undeclared): string {
  const { removal, manualRemoval, keepReason, caution } = item;
  const remarks = [...new Set([keepReason, caution])].filter(Boolean).join('; ');
  const comment = `// ${undeclaredTitle(item)}${remarks && ` (${remarks})`}`;
  if (removal === undefined)
    return toOneLine(`${comment}: remove it ${manualRemoval === undefined ? 'by hand' : `with ${manualRemoval}`}`);

  // With a masked secret, the code would name something else.
  const isSafe = keepReason === undefined && printable(removal) === removal;
  return toOneLine(`${isSafe ? '' : '// '}${removal}, ${comment}`);
}

/** A line break in a name would end the comment. */
const toOneLine = (text: string): string => printable(redact(text).replaceAll(/[\n\r\u2028\u2029]/g, ' '));

/** Hosts with the same items share a list. The lines are code, and must not be wrapped. */
export function formatUndeclared(items: readonly Undeclared[] = [], columns = Number.POSITIVE_INFINITY): string {
  const [first] = items;
  if (first === undefined) return '';
  const byHost = [...groupBy(items, ({ host }) => host)];
  const lists = groupBy(byHost, ([, own]) => own.map((item) => `  ${formatRemovalLine(item)}`).join('\n'));
  return [
    ...[...lists].map(
      ([list, hosts]) =>
        `No longer declared by this playbook, but still on ${formatHostList(hosts.map(([host]) => host))}:\n${list}`,
    ),
    wrapText(formatAdvice(first), columns),
  ].join('\n');
}

function formatAdvice(example: Undeclared): string {
  const name = printableJson(JSON.stringify(redact(undeclaredTitle(example))));
  return `To remove an item, pass its line to ensure() on only those hosts. To keep it, add its name, such as ${name}, to konverge.accept in package.json.`;
}
