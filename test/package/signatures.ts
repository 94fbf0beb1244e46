import { z } from 'zod';
import { read } from '../architecture/imports.ts';

const sections = read('docs/reference/api.md').split('\n## ');
const { exports } = z
  .object({ exports: z.record(z.string(), z.array(z.string())) })
  .parse(JSON.parse(read('dist/bundle.json')));

/** Returns a module that exports the parameter and result types of each documented value of an entry point. */
function exportSignatures(entry: string): string {
  const specifier = entry === 'konverge' ? entry : `konverge/${entry}`;
  const section = sections.find((text) => text.startsWith(`${specifier}\n`)) ?? '';
  const exported = exports[specifier] ?? [];
  const documented = exported.filter((name) => section.includes(`\`${name}\``) && !['z', 'fields'].includes(name));
  if (documented.length === 0) throw new Error(`${specifier} has no documented export`);
  return `import 'konverge';
import * as entry from '${specifier}';
declare function signatureOf<A extends readonly unknown[], R>(value: (...args: A) => R): [A, R];
declare function signatureOf<T>(value: T): T;
${documented.map((name) => `export const ${name} = signatureOf(entry.${name});\n`).join('')}`;
}

/** With `declaration`, the compiler reports each type in these files that the package does not export. */
export const signatureFiles = [
  'konverge',
  'ansible',
  'cluster',
  'kubernetes',
  'testing',
  'postgres',
  'mysql',
  'certificates',
].map((entry) => [`${entry}-signatures.ts`, exportSignatures(entry)] as const);
