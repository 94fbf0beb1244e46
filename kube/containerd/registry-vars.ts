import { z } from 'zod';
import { fields, secretString } from '../../lib/index.ts';

/** HTTP Basic authentication ends the user name at the first colon (RFC 7617). Harbor's robot accounts contain `$`. */
const user = fields.pattern(/^[^:\p{Cc}]+$/u, 'is empty, or contains a colon or a control character', 'puller');

const login = z.strictObject({
  user: user.describe('user name'),
  password: secretString().describe('password or access token'),
});

const registry = z.strictObject({
  mirrors: z
    .array(fields.baseUrl)
    .optional()
    .describe('tried in order, before the registry itself; default: the mirrors of _default'),
  server: fields.baseUrl.optional().describe('URL of the registry, if it is not https://NAME'),
  overridePath: z.boolean().default(false).describe('the mirror URL already includes the API path'),
  user: z
    .union([fields.plainWord, user])
    .optional()
    .describe('user name for the registry and every mirror listed here; use logins to limit it to one address'),
  password: secretString().optional().describe('password of user'),
  skipVerify: z
    .boolean()
    .default(false)
    .describe('skip TLS verification for the mirrors, or for the registry if it lists none'),
});

export const registriesSchema = z.record(fields.registryName, registry);
export const loginsSchema = z.record(fields.registryName, login);

export type RegistryVars = z.output<typeof registry>;
export type Login = z.output<typeof login>;
