import { existsIn, type NameTable, nameTable, type ValueType } from '../../../../kube/kubeadm/name-table.ts';
import { nameLists, newestMinor } from '../../../../kube/kubeadm/upstream-names.ts';
import type { Problem } from '../../../../lib/index.ts';
import { didYouMean, minorVersion, parseVersion } from '../../../../lib/internal.ts';
import { kubeletFieldNames } from '../../../core/kubelet-settings.ts';
import { at, error, note, type Path } from '../../../core/problems.ts';
import { duration, type Rule } from '../../../core/rules.ts';
import { isMap, toText } from '../../../core/values.ts';

/** The valid names of one kind, such as the flags of the kubelet. */
export interface Vocabulary<T extends string = string> {
  /** Completes "is not …", such as `a flag of the kubelet`. */
  readonly what: string;
  readonly names: () => NameTable<T>;
  /** The newest minor version whose names are all in the table. */
  readonly newest: number;
}

/** Checks that `version` of the program knows the name. An unknown name is only a note if the version is newer than the table. */
export function checkName({ what, names, newest }: Vocabulary, name: string, version: string): Problem | undefined {
  const known = names().get(name);
  if (known !== undefined && existsIn(known, version)) return undefined;
  const { major, minor } = parseVersion(version);
  const message = `'${name}' is not ${what} in ${minorVersion(version)}`;
  if (known !== undefined) {
    return minor < known.since
      ? error(`${message}: it was added in ${major}.${known.since}`, 'remove it until you have upgraded')
      : error(`${message}: it was removed in ${major}.${known.removed}`, 'remove it');
  }
  const current = [...names()].filter(([, entry]) => existsIn(entry, version)).map(([candidate]) => candidate);
  const fix = didYouMean(name, current) ?? 'check the spelling, or remove it';
  if (minor <= newest) return error(message, fix);
  return note(`'${name}' is not ${what} in ${major}.${newest}, and konverge has no list for later versions`, fix);
}

export const kubeletFields: Vocabulary<ValueType> = {
  what: 'a field of KubeletConfiguration',
  newest: newestMinor,
  names: kubeletFieldNames,
};

export const kubeProxyFields: Vocabulary<ValueType> = {
  what: 'a field of KubeProxyConfiguration',
  newest: newestMinor,
  names: nameTable<ValueType>(nameLists.commonFields, nameLists.kubeProxyFields),
};

export type Fields = Readonly<Record<string, unknown>>;

const typed =
  (test: (value: unknown) => boolean, what: string, fix: string): Rule =>
  (value) =>
    test(value) ? undefined : error(`${JSON.stringify(value)} is not ${what}`, fix);

const isText = (value: unknown): boolean => typeof value === 'string';
const text = typed(isText, 'a string', 'put it in quotes');
const map = typed(isMap, 'a map', 'write { key: value }');

/** The components decode their configuration as JSON, which converts no types. */
const syntax: Readonly<Partial<Record<ValueType, Rule>>> = {
  boolean: typed((value) => typeof value === 'boolean', 'a boolean', 'write true or false, without quotes'),
  integer: typed(Number.isInteger, 'an integer', 'write only digits, without quotes'),
  number: typed(Number.isFinite, 'a number', 'write only a number, without quotes'),
  duration: (value) => duration(toText(value)) ?? text(value),
  text,
  list: typed(Array.isArray, 'a list', 'write [a, b]'),
  pairs: typed(
    (value) => isMap(value) && Object.values(value).every(isText),
    'a map of strings',
    "write { key: 'value' }, with numbers in quotes",
  ),
  section: map,
};

interface FieldSet {
  readonly path: Path;
  readonly fields: Fields;
  readonly version: string;
}

/** Checks the names and types of the fields of a configuration document. The table has nested fields with dots. */
export function checkFields(
  vocabulary: Vocabulary<ValueType>,
  { path, fields, version }: FieldSet,
  prefix = '',
): readonly Problem[] {
  return Object.entries(fields).flatMap(([key, value]) => {
    const [name, fieldPath] = [`${prefix}${key}`, [...path, key]];
    if (key.includes('.')) return at(fieldPath, error('is not a field', 'write nested maps instead of dots'));
    const type = vocabulary.names().get(name)?.type ?? 'other';
    const problem = checkName(vocabulary, name, version) ?? (value === null ? undefined : syntax[type]?.(value));
    if (problem !== undefined || type !== 'section' || !isMap(value)) return at(fieldPath, problem);
    return checkFields(vocabulary, { path: fieldPath, fields: value, version }, `${name}.`);
  });
}
