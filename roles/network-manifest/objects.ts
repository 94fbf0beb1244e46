import { z } from 'zod';
import { badInput } from '../../lib/index.ts';

const object = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.looseObject({ name: z.string() }),
});

/** @throws BadInput when these are no documents of a manifest */
export function objectsIn(documents: readonly unknown[]): readonly z.output<typeof object>[] {
  const parsed = z.array(object).safeParse(documents);
  if (parsed.success) return parsed.data;
  throw badInput(`the network's manifest is none: ${z.prettifyError(parsed.error)}`, {
    fix: 'each document needs apiVersion, kind and metadata.name',
  });
}
