import { type ZodType, z } from 'zod';
import { groupBy, markdownTable } from './markdown.ts';

/** The JSON Schema keywords that the table shows. */
interface JsonSchema {
  readonly type?: string | readonly string[] | undefined;
  readonly format?: string | undefined;
  readonly description?: string | undefined;
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[] | undefined;
  readonly minimum?: number | undefined;
  readonly maximum?: number | undefined;
  readonly items?: JsonSchema | undefined;
  readonly properties?: Readonly<Record<string, JsonSchema>> | undefined;
  readonly additionalProperties?: JsonSchema | boolean | undefined;
  readonly required?: readonly string[] | undefined;
  readonly anyOf?: readonly JsonSchema[] | undefined;
}

export interface Row {
  readonly names: readonly string[];
  readonly type: string;
  readonly defaultValue: string;
  readonly description: string;
}

const jsonSchema: ZodType<JsonSchema> = z.looseObject({
  type: z.union([z.string(), z.array(z.string())]).optional(),
  format: z.string().optional(),
  description: z.string().optional(),
  default: z.unknown().optional(),
  const: z.unknown().optional(),
  enum: z.array(z.unknown()).optional(),
  minimum: z.number().optional(),
  maximum: z.number().optional(),
  get items() {
    return jsonSchema.optional();
  },
  get properties() {
    return z.record(z.string(), jsonSchema).optional();
  },
  get additionalProperties() {
    return z.union([z.boolean(), jsonSchema]).optional();
  },
  required: z.array(z.string()).optional(),
  get anyOf() {
    return z.array(jsonSchema).optional();
  },
});

/** Returns the name, type, default and description of every var in the schema. */
export function varRows(schema: ZodType): readonly Row[] {
  const json = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any', override: keepTextDefault });
  return propertyRows('', jsonSchema.parse(json));
}

export function formatVarRows(rows: readonly Row[]): string {
  if (rows.length === 0) return 'None.';
  return markdownTable([
    ['Var', 'Type', 'Default', 'Description'],
    ...rows.map(({ names, type, defaultValue, description }) => [
      names.map((name) => `\`${name}\``).join(', '),
      type,
      defaultValue,
      description,
    ]),
  ]);
}

/** Rows that differ only in their name become one row with all the names, at the place of the first. */
export function mergeRepeatedRows(rows: readonly Row[]): readonly Row[] {
  // Without a description, only vars of the same map belong together.
  const keyOf = ({ names: [name = ''], type, defaultValue, description }: Row): string =>
    JSON.stringify([type, defaultValue, description === '' ? name.replace(/[^.]*$/, '') : description]);
  return groupBy(rows, keyOf).flatMap(([, same]) =>
    same[0] === undefined ? [] : [{ ...same[0], names: same.flatMap(({ names }) => names) }],
  );
}

/** zod omits the default of a schema with a transform, because it is an output value. Text is the same as input. */
function keepTextDefault(context: { zodSchema: unknown; jsonSchema: { default?: unknown } }): void {
  const value: unknown = context.zodSchema instanceof z.ZodDefault ? context.zodSchema.def.defaultValue : undefined;
  if (typeof value === 'string') context.jsonSchema.default ??= value;
}

/** Returns a row for each property, followed by the rows of its children. */
function propertyRows(path: string, parent: JsonSchema): readonly Row[] {
  const fields = Object.entries(parent.properties ?? {});
  const listed = new Set<string>();
  return fields.flatMap(([key, field], index) => {
    if (listed.has(key)) return [];
    const keys = keysWithSameSchema(field, fields.slice(index));
    for (const same of keys) listed.add(same);
    const name = `${path === '' ? '' : `${path}.`}${keys.length > 1 ? `{${keys.join(',')}}` : key}`;
    const row = toRow(name, field, parent.required?.includes(key) === true);
    const children = childRows(name, field);
    if (children.length === 0) return [row];
    const earlier = fields.slice(0, index).find(([, other]) => haveSameChildren(other, field));
    if (earlier !== undefined) return [{ ...row, type: `same as \`${earlier[0]}\`` }];
    // A map without a description only groups its children and needs no row.
    return field.description === undefined ? children : [row, ...children];
  });
}

const haveSameChildren = (a: JsonSchema, b: JsonSchema): boolean =>
  JSON.stringify(childRows('', a)) === JSON.stringify(childRows('', b));

/** Maps with identical schemas, such as one per CPU architecture, share their rows. `fields` starts with `field`. */
function keysWithSameSchema(field: JsonSchema, fields: readonly (readonly [string, JsonSchema])[]): readonly string[] {
  const text = JSON.stringify(field);
  return fields.flatMap(([key, other], i) =>
    i === 0 || (field.properties !== undefined && JSON.stringify(other) === text) ? [key] : [],
  );
}

/** In names, `[]` is a list item and `*` is any key of a map. */
function childRows(name: string, field: JsonSchema): readonly Row[] {
  const values = field.additionalProperties;
  if (field.items !== undefined) return propertyRows(`${name}[]`, field.items);
  if (field.properties !== undefined) return propertyRows(name, field);
  return typeof values === 'object' ? propertyRows(`${name}.*`, values) : [];
}

function toRow(name: string, field: JsonSchema, required: boolean): Row {
  const defaultValue = field.default === undefined ? '' : `\`${JSON.stringify(field.default)}\``;
  return {
    names: [name],
    type: describeType(field),
    defaultValue: required && defaultValue === '' ? 'required' : defaultValue,
    description: field.description ?? '',
  };
}

const formats: Readonly<Record<string, string>> = { ipv4: 'IPv4 address', cidrv4: 'IPv4 network', uri: 'URL' };

function describeType(field: JsonSchema): string {
  if (typeof field.type === 'object') return field.type.map((type) => describeType({ type })).join(' or ');
  if (field.enum !== undefined) return field.enum.map((value) => `\`${String(value)}\``).join(' | ');
  if (field.const !== undefined) return `\`${JSON.stringify(field.const)}\``;
  if (field.anyOf !== undefined) return [...new Set(field.anyOf.map(describeType))].join(' or ');
  const values = field.additionalProperties;
  switch (field.type) {
    case 'string':
      return formats[field.format ?? ''] ?? 'string';
    case 'integer':
      return `integer${describeRange(field)}`;
    case 'array':
      return field.items === undefined ? 'list' : `list of ${describeType(field.items)}`;
    case 'object':
      return typeof values === 'object' && Object.keys(values).length > 0 ? `map of ${describeType(values)}` : 'map';
    default:
      return field.type ?? 'any';
  }
}

/** Omits the safe-integer bounds that zod adds to every integer. */
function describeRange({ minimum = -Infinity, maximum = Infinity }: JsonSchema): string {
  const min = minimum > Number.MIN_SAFE_INTEGER ? minimum : undefined;
  const max = maximum < Number.MAX_SAFE_INTEGER ? maximum : undefined;
  if (min !== undefined && max !== undefined) return ` ${min} to ${max}`;
  if (min !== undefined) return ` ≥ ${min}`;
  return max === undefined ? '' : ` ≤ ${max}`;
}
