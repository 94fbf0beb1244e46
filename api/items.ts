/** `variant`: required in one alternative of a union only. Empty for what callers do not supply. */
export type Presence = 'required' | 'variant' | 'optional' | '';

/** One public name. */
export interface Item {
  /** its kind and path, such as `role-var chrony.servers` */
  readonly name: string;
  readonly presence?: Presence;
  /** the name of the item that it is a field or parameter of */
  readonly parent?: string;
  /** for reviewers; it is not compared */
  readonly signature?: string;
}

const strictness: readonly Presence[] = ['', 'optional', 'variant', 'required'];

/** Sorted, one item per name. Of several (overloads, alternatives of a union) the least strict is kept. */
function distinct(items: readonly Item[]): readonly Item[] {
  const rank = ({ presence = '' }: Item): number => strictness.indexOf(presence);
  const byName = new Map(items.toSorted((a, b) => rank(b) - rank(a)).map((item) => [item.name, item]));
  return [...byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** One line per item: name, presence and signature, separated by tabs. */
export const reportOf = (items: readonly Item[]): string =>
  distinct(items)
    .map(({ name, presence = '', signature = '' }) => `${`${name}\t${presence}\t${signature}`.trimEnd()}\n`)
    .join('');

/** What breaks a program that was written against `report`. Additions do not, unless callers must now supply them. */
export function breakingChanges(report: string, items: readonly Item[]): readonly string[] {
  const rows = report.split(/\r?\n/).filter((line) => line !== '');
  const before = new Map(rows.map((row) => row.split('\t')).map(([name = '', presence = '']) => [name, presence]));
  const now = distinct(items);
  const names = new Set(now.map(({ name }) => name));
  const isNewlyRequired = ({ name, presence, parent = '' }: Item): boolean =>
    before.has(name)
      ? before.get(name) === 'optional' && (presence === 'required' || presence === 'variant')
      : presence === 'required' && before.has(parent);
  return [
    ...[...before.keys()].filter((name) => !names.has(name)).map((name) => `removed: ${name}`),
    ...now.filter(isNewlyRequired).map(({ name }) => `newly required: ${name}`),
  ];
}
