import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { getOwn } from '../../core/objects.ts';
import { attributeOf, collectionFilters } from './collection-filters.ts';
import { invalid, unsupported } from './errors.ts';
import { finite, fixedText, percentFormat, repeat, toText, truncateToInt } from './format.ts';
import { toJson } from './json.ts';
import { parseJson } from './literal.ts';
import { multiply } from './operators.ts';
import { regexFilters } from './regex.ts';
import { isNative } from './rules.ts';
import { capitalize, join, requireAscii, split, splitLines, strip, whitespace } from './strings.ts';
import { shortName } from './tests.ts';
import { passingUndefined } from './undefined.ts';
import {
  type Argument,
  asInteger,
  asNumber,
  asString,
  bindArguments,
  contains,
  defined,
  dictOf,
  isNumeric,
  isTrue,
  itemsOf,
  missingElse,
  type Operation,
  type Operations,
  takes,
  tuple,
  typeName,
  Undefined,
  type Value,
} from './values.ts';
import { toYaml } from './yaml.ts';

/** Returns undefined for a value that Python cannot convert. */
function toNumber(value: Value, integers: (text: string) => bigint | number): bigint | number | boolean | undefined {
  if (isNumeric(value)) return value;
  if (typeof defined(value) !== 'string') return undefined;
  const text = requireAscii(strip(asString(value), 'both'), 'int or float').replaceAll(/(?<=\d)_(?=\d)/g, '');
  if (/^[+-]?\d{1,300}$/.test(text)) return integers(text);
  return /^[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|inf|infinity|nan)$/i.test(text)
    ? finite(Number(text))
    : undefined;
}

function round(value: Value, precision: Argument = 0n, method: Argument = 'common'): Value {
  const digits = asInteger(precision);
  const nearest = Number(fixedText(asNumber(value), digits));
  if (method === 'common') return typeof value === 'number' ? nearest : truncateToInt(value);
  if (method !== 'ceil' && method !== 'floor') invalid('the method must be common, ceil or floor');
  return Math[method](asNumber(value) * 10 ** digits) / 10 ** digits || 0;
}

function indent(value: Value, width: Argument = 4n, first?: Argument, blank?: Argument): string {
  const prefix = typeof width === 'string' ? width : repeat(' ', asInteger(width));
  const isIndented = (line: string, i: number): boolean => (i === 0 ? isTrue(first) : line !== '' || isTrue(blank));
  return join(
    splitLines(`${asString(value)}\n`).map((line, i) => (isIndented(line, i) ? prefix + line : line)),
    '\n',
  );
}

const commentStyles: Readonly<Record<string, readonly [decoration: string, beginning?: string, end?: string]>> = {
  plain: ['# '],
  erlang: ['% '],
  c: ['// '],
  cblock: [' * ', '/*', ' */'],
  xml: [' - ', '<!--', '-->'],
};

const comment = takes(
  'style * decoration prefix postfix prefix_count postfix_count',
  (value, style = 'plain', decoration, prefix, postfix, above = 1n, below = 1n) => {
    const [usual, beginning, end] = getOwn(commentStyles, asString(style)) ?? unsupported('this comment style');
    const marker = asString(decoration ?? usual);
    const bare = strip(marker, 'end');
    const head = prefix === undefined ? bare : asString(prefix);
    const body = marker + join(asString(value).split('\n'), `\n${marker}`);
    const text =
      repeat(head === '' || head === '\n' ? head : `${head}\n`, asInteger(above)) +
      body.split(`${marker}\n`).join(`${bare}\n`) +
      repeat(`\n${asString(postfix ?? bare)}`, asInteger(below));
    return beginning === undefined ? text : `${beginning}\n${text}\n${end}`;
  },
);

function decodeBase64(value: Value): string {
  const bytes = Buffer.from(asString(value), 'base64');
  const isExact = isUtf8(bytes) && bytes.toString('base64') === asString(value).replaceAll('\n', '');
  return isExact ? bytes.toString() : unsupported('b64decode of anything but padded base64 of UTF-8');
}

function hash(value: Value, type: Argument = 'sha1'): string {
  if (!/^(?:md5|sha(?:1|224|256|384|512))$/.test(asString(type))) unsupported('this hash type');
  return createHash(asString(type)).update(toText(value)).digest('hex');
}

const yamlFilter = (parameters: string, usualIndent: bigint, usualFlow: false | null): Operation =>
  takes(parameters, (value, by = usualIndent, width = 80n, sort = true, flow = usualFlow) =>
    toYaml(value, {
      indent: asInteger(by),
      width: asInteger(width),
      sortKeys: isTrue(sort),
      flow: flow === null ? null : isTrue(flow),
    }),
  );

const withDefault = takes('default_value boolean', (value, fallback = '', ifFalse) =>
  (value instanceof Undefined && !(isNative() && value === missingElse)) || (isTrue(ifFalse) && !isTrue(value))
    ? fallback
    : value,
);

/** Ansible does not convert the result of these to a list, dict or boolean when it is the whole value of a var. */
export const stringFilters: Operations = {
  string: takes('', toText),
  to_json: takes('* indent sort_keys ensure_ascii', toJson),
  to_nice_json: takes('indent sort_keys * ensure_ascii', (value, by = 4n, sort = true, ascii) =>
    toJson(value, by, sort, ascii),
  ),
  to_nice_yaml: yamlFilter('indent * width sort_keys', 4n, false),
  to_yaml: yamlFilter('* indent width sort_keys default_flow_style', 2n, null),
};

export const filters: Operations = {
  ...collectionFilters,
  ...regexFilters,
  ...stringFilters,
  abs: takes('', (value) =>
    typeof value === 'number' ? Math.abs(value) : multiply(value, asNumber(value) < 0 ? -1n : 1n),
  ),
  b64decode: takes('', decodeBase64),
  b64encode: takes('', (value) => Buffer.from(toText(value)).toString('base64')),
  basename: takes('', (path) => asString(path).slice(asString(path).lastIndexOf('/') + 1)),
  bool: takes('', (value) =>
    value === null && !isNative()
      ? null
      : contains([true, 'true', 'yes', 'on', '1'], typeof value === 'string' ? value.toLowerCase() : value),
  ),
  capitalize: takes('', (value) => capitalize(toText(value))),
  comment,
  d: withDefault,
  default: withDefault,
  dirname: takes('', (path) => {
    const head = asString(path).slice(0, asString(path).lastIndexOf('/') + 1);
    return strip(head, 'end', '/') || head;
  }),
  float: takes('default', (value, fallback = 0) => {
    const number = toNumber(value, Number);
    return number === undefined ? fallback : finite(Number(number));
  }),
  format: (value, args, keywords) => percentFormat(toText(value), keywords.size > 0 ? dictOf(keywords) : tuple(args)),
  from_json: takes('', (value) => parseJson(asString(value))),
  hash: takes('hashtype', hash),
  indent: takes('width first blank', indent),
  int: takes('default', (value, fallback = 0n) => {
    const number = toNumber(value, BigInt);
    return number === undefined ? fallback : truncateToInt(number);
  }),
  lower: takes('', (value) => toText(value).toLowerCase()),
  mandatory: takes('msg', (value) => (value instanceof Undefined ? invalid(value.reason) : value)),
  map: (value, [name, ...args], keywords) => {
    const items = isTrue(value) ? itemsOf(value) : [];
    if (name === undefined) {
      const [path, fallback] = bindArguments(['attribute', 'default'], [], keywords);
      return items.map((item) => attributeOf(item, defined(path), fallback));
    }
    return items.map((item) => (findFilter(asString(name)) ?? unsupported('the filter in map'))(item, args, keywords));
  },
  quote: takes('', (value) => {
    const text = toText(value ?? '');
    return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`;
  }),
  replace: takes('old new count', (value, from, to, count) =>
    join(split(toText(value), toText(from), count ?? -1n), toText(to)),
  ),
  round: takes('precision method', round),
  split: takes('sep maxsplit', (value, separator, limit) => split(asString(value), separator, limit)),
  ternary: takes('true_val false_val none_val', (value, yes = defined(undefined), no = defined(undefined), none) =>
    value === null ? (none ?? no) : isTrue(value) ? yes : no,
  ),
  title: takes('', (value) => toText(value).replaceAll(new RegExp(`[^-({[<${whitespace}]+`, 'g'), capitalize)),
  trim: takes('chars', (value, characters) => strip(toText(value), 'both', characters)),
  // The class of a string depends on where Ansible read it.
  type_debug: takes('', (value) => {
    const name = typeName(value);
    return /^(?:list|dict|int|float)$/.test(name) ? name : unsupported(`type_debug of a ${name}`);
  }),
  upper: takes('', (value) => toText(value).toUpperCase()),
  urlencode: takes('', (value) =>
    asString(value).replaceAll(/[^\w.~/-]+/g, (text) =>
      Buffer.from(text).toString('hex').toUpperCase().replaceAll(/../g, '%$&'),
    ),
  ),
};

const filtersOfUndefined = new Set(['d', 'default', 'mandatory', 'ternary', 'type_debug']);

export function findFilter(name: string): Operation | undefined {
  const filter = getOwn(filters, shortName(name));
  return filter && (filtersOfUndefined.has(shortName(name)) ? filter : passingUndefined(filter));
}
