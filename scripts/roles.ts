import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ZodType } from 'zod';

const rolesDir = resolve(import.meta.dirname, '../roles');

/** Lists the directories in roles/, sorted. */
export const roleNames = (): readonly string[] =>
  readdirSync(rolesDir, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name)
    .toSorted();

export const camelCase = (role: string): string =>
  role.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase());

/** Returns the schema of a role's complete vars. @throws if its index.ts exports no role named after the directory */
export const loadRoleSchema = async (role: string, dir = rolesDir): Promise<ZodType> =>
  (await loadRole(role, dir)).schema;

/** Returns the schema of the vars that a role accepts, in which those with a derived default are optional. */
export async function loadRoleInput(role: string): Promise<ZodType> {
  const loaded = await loadRole(role, rolesDir);
  return 'input' in loaded && loaded.input instanceof ZodType ? loaded.input : loaded.schema;
}

const hasSchema = (value: unknown): value is { readonly schema: ZodType } =>
  typeof value === 'function' && 'schema' in value && value.schema instanceof ZodType;

async function loadRole(role: string, dir: string): Promise<{ readonly schema: ZodType }> {
  const module: Readonly<Record<string, unknown>> = await import(pathToFileURL(join(dir, role, 'index.ts')).href);
  const exported = module[camelCase(role)];
  if (hasSchema(exported)) return exported;
  throw new Error(`roles/${role}/index.ts does not export a role ${camelCase(role)}`);
}
