import { type ZodType, z } from 'zod';

/**
 * Converts a vars schema to JSON Schema draft 2020-12 for editor completion and validation. No property is required,
 * because each file holds only some of the vars.
 */
export function varsJsonSchema(schema: ZodType): unknown {
  return z.toJSONSchema(schema, {
    io: 'input',
    unrepresentable: 'any',
    override: ({ jsonSchema }) => {
      delete jsonSchema.required;
    },
  });
}
