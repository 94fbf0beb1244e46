// The record of the last `up` that succeeded: a summary in JSON, the hashes of the watched files, and the containers. Pure.

import { z } from 'zod';
import { type Container, parseContainers } from './containers.ts';

const summarySchema = z.object({
  digest: z.string(),
  /** Only for Podman. */
  services: z.array(z.object({ name: z.string(), digest: z.string(), hasProfiles: z.boolean() })),
});

export type Summary = z.infer<typeof summarySchema>;

export interface Receipt extends Summary {
  readonly containers: readonly Container[];
  /** The watched files that have other contents now. */
  readonly changedFiles: readonly string[];
}

/** Returns the input of a script that writes the receipt. */
export const receiptInput = (summary: Summary, watchedFiles: readonly string[]): string =>
  `${[JSON.stringify(summary), ...watchedFiles].join('\n')}\n`;

/** Returns undefined without a receipt, and for that of 0.13, which has no summary. */
export function parseReceipt(text: string, currentHashes: string): Receipt | undefined {
  const summary = summarySchema.safeParse(parseJson(text.split('\n', 1)[0] ?? ''));
  if (!summary.success) return undefined;
  return { ...summary.data, containers: parseContainers(text), changedFiles: listChangedFiles(text, currentHashes) };
}

export function listChangedFiles(receipt: string, currentHashes: string): readonly string[] {
  const current = parseHashes(currentHashes);
  return [...parseHashes(receipt)].filter(([path, hash]) => current.get(path) !== hash).map(([path]) => path);
}

const parseHashes = (text: string): ReadonlyMap<string, string> =>
  new Map([...text.matchAll(/^file (.*)\n([0-9a-f]{64}(?= ))?/gm)].map(([, path = '', hash = '']) => [path, hash]));

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
