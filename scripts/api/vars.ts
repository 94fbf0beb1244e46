import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import * as roles from '../../entries/roles.ts';
import { root } from './entry-points.ts';
import type { Item } from './items.ts';

type Schema = z.core.JSONSchema.JSONSchema;

/** The vars of every role and of group_vars: `[]` is an item of a list, `*` any key of a map, `=x` a value of an enumeration. */
export function varItems(): readonly Item[] {
  const ofRoles = Object.values(roles).flatMap((role) => {
    if (typeof role !== 'function' || !('role' in role)) return [];
    const schema = z.toJSONSchema(role.schema, { io: 'input', unrepresentable: 'any' });
    return schemaItems(`role ${role.role}`, schema);
  });
  const groupVars: Schema = JSON.parse(readFileSync(join(root, 'group_vars/schema.json'), 'utf8'));
  return [...ofRoles, ...schemaItems('group_vars', groupVars)];
}

export function schemaItems(name: string, top: Schema): readonly Item[] {
  const walk = (
    node: Schema | boolean | undefined,
    path: string,
    above: readonly Schema[],
    isVariant = false,
  ): readonly Item[] => {
    if (typeof node !== 'object' || above.includes(node)) return [];
    const inside = [...above, node];
    const below = (step: string, child: Schema | boolean | undefined): readonly Item[] =>
      typeof child === 'object' ? [{ name: path + step }, ...walk(child, path + step, inside)] : [];
    const referenced = node.$ref === undefined ? [] : [top.$defs?.[node.$ref.replace('#/$defs/', '')]];
    const values = node.enum ?? (node.const === undefined ? [] : [node.const]);
    const required = isVariant ? 'variant' : 'required';
    return [
      ...[...referenced, ...(node.allOf ?? [])].flatMap((each) => walk(each, path, inside, isVariant)),
      ...[...(node.anyOf ?? []), ...(node.oneOf ?? [])].flatMap((each) => walk(each, path, inside, true)),
      ...values.map((value) => ({ name: `${path}=${String(value)}` })),
      ...Object.entries(node.properties ?? {}).flatMap(([key, child]): readonly Item[] => [
        {
          name: `${path}.${key}`,
          parent: path,
          presence: node.required?.includes(key) === true ? required : 'optional',
          signature: typeof child === 'object' && 'default' in child ? `= ${JSON.stringify(child.default)}` : '',
        },
        ...walk(child, `${path}.${key}`, inside),
      ]),
      ...[node.items ?? [], node.prefixItems ?? []].flat().flatMap((item) => below('[]', item)),
      ...below('.*', node.additionalProperties),
    ];
  };
  return [{ name }, ...walk(top, name, [])];
}
