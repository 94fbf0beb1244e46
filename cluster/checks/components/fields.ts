import type { ValueType } from '../../../kube/kubeadm/name-table.ts';
import type { Problem } from '../../../lib/index.ts';
import { at, error, type Path } from '../findings.ts';
import { duration, isMap, type Rule, toText } from '../rules.ts';
import { checkName, type Vocabulary } from './names.ts';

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
    const finding = checkName(vocabulary, name, version) ?? (value === null ? undefined : syntax[type]?.(value));
    if (finding !== undefined || type !== 'section' || !isMap(value)) return at(fieldPath, finding);
    return checkFields(vocabulary, { path: fieldPath, fields: value, version }, `${name}.`);
  });
}
