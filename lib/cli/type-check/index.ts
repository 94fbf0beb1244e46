// Checks the types of the code that a run loads. See docs/reference/faults.md.

import { join, relative, resolve } from 'node:path';
import { formatCount } from '../../core/count.ts';
import { errorMessage } from '../../core/errors.ts';
import { type Fault, fault } from '../../core/faults.ts';
import { findUpwards, packageRoot } from '../program.ts';
import { openTypeCache } from './cache.ts';
import type { Compilation } from './compiler.ts';
import { findHint } from './hints.ts';
import type { CompilerError } from './output.ts';

const maxErrors = 20;

const notChecked = (reason: string, fix: string): readonly Fault[] => [
  fault('types-not-checked', { message: `types were not checked: ${reason}`, fix }),
];

/** Checks these modules and all that they import, with the nearest tsconfig.json at or above `start`, if there is one. It never rejects. */
export async function checkTypes(start: string, modules: readonly string[]): Promise<readonly Fault[]> {
  const configured = findUpwards(start, 'tsconfig.json');
  const folder = configured ?? findUpwards(start, 'package.json') ?? resolve(start);
  const config = configured === undefined ? undefined : join(configured, 'tsconfig.json');
  const [entry, ...others] = modules.filter((file) => /\.[cm]?ts$/.test(file));
  if (entry === undefined) return [];
  const cache = openTypeCache(folder, [packageRoot, config ?? '', entry, ...others]);
  if (cache.hasPassed()) return [];
  try {
    const startedAt = Date.now();
    const { compile } = await import('./compiler.ts');
    const compilation = await compile(folder, config, [entry, ...others]);
    if (compilation.errors.length > 0) return describeErrors(compilation);

    const { findDiscardedResources } = await import('./discarded.ts');
    const discarded = await findDiscardedResources(compilation.modules);
    if (discarded.length === 0) cache.recordPass(compilation.inputs, startedAt);
    return discarded;
  } catch (error) {
    return notChecked(errorMessage(error).split('\n')[0] ?? '', 'check that npx tsc runs, or repeat npm install');
  }
}

function describeErrors({ errors, missingTypes }: Compilation): readonly Fault[] {
  const rest = errors.length - maxErrors;
  const more = { message: formatCount(rest, 'more type error'), fix: 'run npx tsc to list them' };
  const missing = {
    message: `tsconfig.json names types that are not installed: ${missingTypes.join(', ')}`,
    fix: 'install them if the code above needs them',
  };
  return [
    ...errors.slice(0, maxErrors).map(describeError),
    ...(rest > 0 ? [more] : []),
    ...(missingTypes.length > 0 ? [missing] : []),
  ].map((text) => fault('type-error', text));
}

function describeError({ file = '', position, code, message }: CompilerError): Omit<Fault, 'id'> {
  const at = [relative('.', file), position].filter(Boolean).join(':');
  const hint = findHint(message);
  if (hint !== undefined) return { at, message: `${hint.message} (${code})`, fix: hint.fix };
  const [first, ...explanation] = message.split('\n');
  return { at, message: [`${first} (${code})`, ...explanation].join('\n') };
}
