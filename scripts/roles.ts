import { existsSync, readdirSync } from 'node:fs';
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

/** A role that is only a step of a built-in command has a line in roles/README.md instead of a page. */
export const rolesWithPage = (): readonly string[] =>
  roleNames().filter((role) => existsSync(join(rolesDir, role, 'README.md')));

export const camelCase = (role: string): string =>
  role.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase());

const hasSchema = (value: unknown): value is { readonly schema: ZodType } =>
  typeof value === 'function' && 'schema' in value && value.schema instanceof ZodType;

/** Returns the schema of a role's vars. @throws if its index.ts exports no role named after the directory */
export async function loadRoleSchema(role: string, dir = rolesDir): Promise<ZodType> {
  const module: Readonly<Record<string, unknown>> = await import(pathToFileURL(join(dir, role, 'index.ts')).href);
  const exported = module[camelCase(role)];
  if (hasSchema(exported)) return exported.schema;
  throw new Error(`roles/${role}/index.ts does not export a role ${camelCase(role)}`);
}
