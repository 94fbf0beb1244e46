import { fields, z } from '../../../lib/index.ts';

/** The name of an option as the server's variables spell it. */
export const toVariableName = (option: string): string => option.toLowerCase().replaceAll('-', '_');

const settingName = fields.pattern(/^[a-z][\w-]*$/i, 'is not a setting', 'max_connections');
const settingValue = z.union([z.string().regex(/^\P{Cc}*$/u, 'must be one line'), z.number(), z.boolean()]);

export const mariadbVars = z.strictObject({
  settings: z
    .record(settingName, settingValue)
    .refine(
      (settings) => new Set(Object.keys(settings).map(toVariableName)).size === Object.keys(settings).length,
      'has two spellings of one setting',
    )
    .default({})
    .describe('options of the server'),
  optionFile: fields
    .pattern(/^\/\P{Cc}+$/u, 'is not an absolute path', '/root/admin.cnf')
    .optional()
    .describe("a file with the administrator's login, if root cannot log in without one"),
});

export type MariadbVars = z.output<typeof mariadbVars>;
