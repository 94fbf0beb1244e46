// Explains a wrong import in a project's code, which Node reports with a stack trace of its own modules.

import { join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { type Diagnostic, errorMessage } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { didYouMean } from '../core/suggest.ts';

const packageFolder = resolve(import.meta.dirname, '../..');

/** Returns undefined for any other error. */
export function explainImportError(error: unknown): Diagnostic | undefined {
  const message = errorMessage(error);

  const [, module, name] = /^The requested module '(.+)' does not provide an export named '(.+)'/.exec(message) ?? [];
  if (module !== undefined && name !== undefined)
    return { message: `${locate(error)}'${module}' has no export '${name}'`, fix: fixExport(module, name) };

  const [, subpath, importer] =
    /^Package subpath '\.(.+)' is not defined .*konverge.* imported from (.+)/.exec(message) ?? [];
  if (subpath !== undefined && importer !== undefined) {
    const known = [...readEntryPoints().keys()];
    return {
      message: `${displayPath(importer)}: there is no module 'konverge${subpath}'`,
      fix: didYouMean(`konverge${subpath}`, known) ?? `use one of ${known.join(', ')}`,
    };
  }

  const [, kind, missing, source] = /^Cannot find (module|package) '(.+)' imported from (.+)/.exec(message) ?? [];
  if (missing === undefined || source === undefined) return undefined;
  return kind === 'package'
    ? {
        message: `${displayPath(source)}: the package '${missing}' is not installed`,
        fix: 'run npm install; the path of a file starts with ./ or ../, and an alias of tsconfig.json needs npx tsx or npx konverge',
      }
    : {
        message: `${displayPath(source)}: the imported file ${displayPath(missing)} does not exist`,
        fix: 'correct the path, which starts in the folder of the importing file',
      };
}

const displayPath = (path: string): string => relative('.', path.startsWith('file:') ? fileURLToPath(path) : path);

/** Node starts the stack with the place of the import. */
function locate(error: unknown): string {
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  const [, file, line] = /^((?:file:|\/).*):(\d+)$/m.exec(stack) ?? [];
  return file === undefined ? '' : `${displayPath(file)}:${line}: `;
}

function fixExport(module: string, name: string): string {
  const entryPoints = readEntryPoints();
  const typeHint = /^[A-Z]/.test(name) ? 'if it is a type, write import type; otherwise ' : '';
  const exported = entryPoints.get(module);
  if (exported === undefined) return `${typeHint}export it there, or correct the name`;

  const [other] = [...entryPoints].find(([, names]) => names.includes(name)) ?? [];
  if (other !== undefined) return `import it from '${other}'`;

  const docs = join(packageFolder, 'docs');
  const pages = `see ${docs}/reference/api.md for all exports, and ${docs}/migrating/ansible-equivalents.md for what replaces a module of Ansible`;
  return [didYouMean(name, exported), `${typeHint}${pages}`].filter(Boolean).join(' ');
}

const bundleSchema = z.object({ exports: z.record(z.string(), z.array(z.string())) });

/** Returns the exports of each main entry point. They are read from the build's list, because importing all is slow. */
function readEntryPoints(): ReadonlyMap<string, readonly string[]> {
  const { text } = readTextFile(join(packageFolder, 'dist/bundle.json'));
  return new Map(text === undefined ? [] : Object.entries(bundleSchema.parse(JSON.parse(text)).exports));
}
