/** `variant`: required in one alternative of a union only. Empty for what callers do not supply. */
export type Presence = 'required' | 'variant' | 'optional' | '';

/** One public name. */
export interface Item {
  /** its kind and path, such as `role-var chrony.servers` */
  readonly name: string;
  readonly presence?: Presence;
  /** the name of the item that it is a field or parameter of */
  readonly parent?: string;
  /** the type of an export, or `= JSON` for the default of a var */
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

const parseRows = (report: string): readonly (readonly string[])[] =>
  report.split(/\r?\n/).flatMap((line) => (line === '' ? [] : [line.split('\t')]));

const isDefault = (signature: string): boolean => signature.startsWith('= ');

function listChanged(report: string, items: readonly Item[], isCompared: (old: string) => boolean): readonly string[] {
  const now = new Map(distinct(items).map(({ name, signature = '' }) => [name, signature.trimEnd()]));
  return parseRows(report).flatMap(([name = '', , old = '']) =>
    isCompared(old) && (now.get(name) ?? old) !== old
      ? [`changed: ${name} from \`${old}\` to \`${now.get(name)}\``]
      : [],
  );
}

/**
 * The types that differ from `report`. Their text does not tell a wider type from a narrower one, so each needs a review.
 * A type that the compiler has abbreviated is not compared.
 */
export const changedSignatures = (report: string, items: readonly Item[]): readonly string[] =>
  listChanged(report, items, (old) => old !== '' && !isDefault(old) && !/\.\.\.(?!\w)/.test(old));

/** What breaks a program that was written against `report`. Additions do not, unless callers must now supply them. */
export function breakingChanges(report: string, items: readonly Item[]): readonly string[] {
  const before = new Map(parseRows(report).map(([name = '', presence = '']) => [name, presence]));
  const now = distinct(items);
  const names = new Set(now.map(({ name }) => name));
  const isNewlyRequired = ({ name, presence, parent = '' }: Item): boolean =>
    before.has(name)
      ? before.get(name) === 'optional' && (presence === 'required' || presence === 'variant')
      : presence === 'required' && before.has(parent);
  return [
    ...[...before.keys()].filter((name) => !names.has(name)).map((name) => `removed: ${name}`),
    ...now.filter(isNewlyRequired).map(({ name }) => `newly required: ${name}`),
    ...listChanged(report, items, isDefault),
  ];
}
