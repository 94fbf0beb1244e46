import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../..');

/** The checkout, for a project that is compiled. See declarations-setup.ts. */
export const checkoutWithDeclarations = process.env['KONVERGE_TEST_DECLARATIONS'] ?? root;

/** Turns the folder into a user's project, with konverge and its tooling linked into node_modules. */
export function installIn(folder: string, konverge = root): void {
  writeFileSync(join(folder, 'package.json'), '{ "name": "mine", "type": "module" }\n');
  const modules = join(folder, 'node_modules');
  mkdirSync(modules);
  symlinkSync(konverge, join(modules, 'konverge'));
  for (const name of ['zod', 'tsx', '@types']) symlinkSync(join(root, 'node_modules', name), join(modules, name));
}
