// Reads the field `konverge` of package.json. A mistake in one key never turns strictness off.

import { dirname, join, relative } from 'node:path';
import { z } from 'zod';
import { readTextFile } from '../core/input-file.ts';
import { type Mistake, newestStrictLevel } from '../core/mistakes.ts';
import { getAtPath } from '../core/objects.ts';
import type { ProjectSettings } from '../core/run.ts';
import { decodeWholeText, requireText } from '../core/text.ts';
import { findUpwards } from './program.ts';

interface SettingsResult {
  readonly settings: ProjectSettings;
  readonly invalid: readonly Mistake[];
  /** These are only notes, because a newer release may know the keys. */
  readonly unknown: readonly Mistake[];
}

const fieldSchema = z.record(z.string(), z.unknown()).default({});
const strictSchema = z.union([z.boolean(), z.int().min(0)]).default(false);
const idSchema = z.string().min(1).optional();
const acceptSchema = z.array(z.string()).default([]);

/** Invalid values of `strict` that do not ask for strictness. Any other stands for the newest level. */
const meansOff: readonly unknown[] = [null, '', '0', 'false', 'no', 'off'];

/** Reads the nearest package.json at or above `start`. */
export function readProjectSettings(start: string): SettingsResult {
  const folder = findUpwards(start, 'package.json');
  if (folder === undefined) return { settings: { strictLevel: 0, accepted: [] }, invalid: [], unknown: [] };
  const file = join(folder, 'package.json');
  let text = '';
  try {
    text = requireText(file, readTextFile(file, decodeWholeText));
    return parseSettings(file, fieldSchema.parse(getAtPath(JSON.parse(text), ['konverge'])));
  } catch (error) {
    const strictLevel = /"konverge"\s*:\s*(?:[[{][^}]*)?"strict"/.test(text) ? newestStrictLevel : 0;
    const message = error instanceof z.ZodError ? 'the field konverge is not an object' : 'cannot be read as JSON';
    return { settings: { strictLevel, accepted: [] }, invalid: [toMistake(file, message)], unknown: [] };
  }
}

function parseSettings(file: string, { strict, accept, id, ...others }: Record<string, unknown>): SettingsResult {
  const level = strictSchema.safeParse(strict).data;
  const accepted = acceptSchema.safeParse(accept).data;
  const parsedId = idSchema.safeParse(id);
  const identity = parsedId.data === undefined ? undefined : { id: parsedId.data, folder: dirname(file) };
  const strictLevel = Number(level ?? (meansOff.includes(strict) ? 0 : newestStrictLevel));
  return {
    settings: { strictLevel, accepted: accepted ?? [], identity },
    invalid: [
      ...(level === undefined ? [toMistake(file, 'konverge.strict is not a whole number, true or false')] : []),
      ...(accepted === undefined ? [toMistake(file, 'konverge.accept is not a list of ids')] : []),
      ...(parsedId.success ? [] : [toMistake(file, 'konverge.id is not a name')]),
    ],
    unknown: Object.keys(others).map((key) =>
      toMistake(file, `this release has no setting konverge.${key}, and ignores it`),
    ),
  };
}

const toMistake = (file: string, message: string): Mistake => ({
  id: 'project-settings',
  level: 1,
  at: relative('.', file),
  message,
  fix: `write "konverge": { "strict": ${newestStrictLevel}, "accept": ["ID"], "id": "NAME" }; each key is optional`,
});
