import { formatOrigin } from '../../inventory/tree.ts';
import { leftLine, restOf } from '../ignored-vars.ts';
import type { Survey } from '../read-inventory.ts';
import { hasPassword } from './hosts-file.ts';
import { shortText, type Translation } from './translate.ts';

/** What was found, for a person: the settings in our words, what has no counterpart, and the names of all the rest. */
export function reportText({ file, hosts }: Survey, words: ReadonlyMap<string, Translation>): string {
  const all = [...words.values()];
  const translated = all.flatMap(({ translated: settings }) =>
    settings.map(({ theirs, ours, value, origin }) => [
      `${ours.join('.')}: ${shortText(value)}`,
      `${theirs}, ${formatOrigin(origin)}`,
    ]),
  );
  const left = new Set(all.flatMap((each) => each.left.map(leftLine)));
  const rest = [...new Set(all.flatMap(restOf))].toSorted();
  const asked = Object.entries(hosts).filter(([, entry]) => hasPassword(entry));
  return [
    `${file}: ${Object.keys(hosts).length} hosts`,
    ...section('In our words', columns(translated)),
    ...section('Without a counterpart', [...left]),
    ...section(
      'Passwords are not written down: -k and -K ask for them',
      asked.map(([name]) => name),
    ),
    ...section('Without a meaning here', rest.length === 0 ? [] : [rest.join(', ')]),
  ].join('\n');
}

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];

function columns(rows: readonly (readonly string[])[]): readonly string[] {
  const width = Math.max(0, ...rows.map(([first = '']) => first.length));
  return [...new Set(rows.map(([first = '', second = '']) => `${first.padEnd(width)}  # ${second}`))];
}
