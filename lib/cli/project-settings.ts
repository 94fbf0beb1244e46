// Reads the field `konverge` of package.json.

import { basename, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import { badInput, type Diagnostic } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import type { ProjectSettings } from '../core/run.ts';
import { requireText } from '../core/text.ts';
import { findUpwards } from './program.ts';

interface SettingsResult {
  readonly settings: ProjectSettings;
  /** These are only notes, because a newer release may know the keys. */
  readonly unknown: readonly (Diagnostic & { readonly at: string })[];
}

const manifestSchema = z.object({
  name: z.string().min(1).optional().catch(undefined),
  konverge: z
    .looseObject(
      {
        id: z.string('konverge.id is not a name').min(1, 'konverge.id is not a name').optional(),
        accept: z
          .array(z.string('konverge.accept is not a list of ids'), 'konverge.accept is not a list of ids')
          .optional(),
      },
      'the field konverge is not an object',
    )
    .default({}),
});

const fix = 'write "konverge": { "id": "NAME", "accept": ["ID"] }; each key is optional';

/** Reads the nearest package.json at or above `start`. @throws BadInput if its settings are not valid */
export function readProjectSettings(start: string): SettingsResult {
  const found = findUpwards(start, 'package.json');
  const folder = found ?? resolve(start);
  const at = relative('.', join(folder, 'package.json'));
  const result = manifestSchema.safeParse(found === undefined ? {} : readManifest(at));
  if (!result.success) throw badInput(`${at}: ${result.error.issues[0]?.message}`, { fix });

  const { id, accept = [], ...others } = result.data.konverge;
  const identity = { id: id ?? result.data.name ?? basename(folder), isDerived: id === undefined, folder };
  return {
    settings: { accepted: accept, identity },
    unknown: Object.keys(others).map((key) => ({
      at,
      message: `this release has no setting konverge.${key}, and ignores it`,
      fix: 'remove it',
    })),
  };
}

function readManifest(file: string): unknown {
  const text = requireText(file, readTextFile(file));
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw badInput(`${file} cannot be read as JSON`, { fix: 'correct its syntax', cause });
  }
}
