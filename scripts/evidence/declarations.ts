import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { sources } from '../../test/architecture/imports.ts';

// A test file declares what it needs, covers and proves as YAML, in a first comment that starts with `/* evidence`.
// test/lab/README.md describes the fields.

/** From the strongest evidence to the weakest. */
const levels = [
  'cluster with real programs',
  'cluster with stubs',
  'API server',
  'hosts without a cluster',
  'fake hosts',
  'no hosts',
] as const;

const proves = z.record(z.string(), z.enum(levels)).refine((all) => Object.keys(all).length > 0, 'name a feature');

const common = {
  releaseBinaries: z.array(z.string()).min(1, 'name a program').exactOptional(),
  covers: z.array(z.string()).min(1, 'name a folder or file'),
  proves,
};

const declaration = z.discriminatedUnion('needs', [
  z.strictObject({ needs: z.enum(['default cluster', 'own hosts']), keepsDefaultCluster: z.boolean(), ...common }),
  z.strictObject({ needs: z.enum(['no lab', 'production cluster', 'VM']), ...common }),
]);

export interface DeclaredTest {
  /** Relative to the repository. */
  readonly path: string;
  readonly needs: z.output<typeof declaration>['needs'];
  /** Whether the default cluster is usable after the test has passed. */
  readonly keepsDefaultCluster: boolean;
  /** The programs that KONVERGE_LAB_PROGRAMS must have, or else the test is skipped. */
  readonly releaseBinaries?: readonly string[];
  /** The folders and files that the test is about, relative to the repository. */
  readonly covers: readonly string[];
  readonly proves: z.output<typeof proves>;
}

export const isFaultTest = (path: string): boolean => path.startsWith('test/faults/');
export const isScenario = (path: string): boolean => path.startsWith('test/faults/scenarios/');
export const isEndToEndTest = (path: string): boolean => path.startsWith('test/e2e/');

/** Fault and end-to-end tests are known by their file names without the suffixes, and others by their paths. */
export const nameOf = (path: string): string =>
  isFaultTest(path) || isEndToEndTest(path) ? basename(path).replace(/\..*/, '') : path;

const comment = /^\/\* evidence\n(.*?)\*\//s;

/** Returns undefined if the source has no declaration. @throws Error if it has an invalid one */
export function parseDeclaration(path: string, source: string): DeclaredTest | undefined {
  const text = comment.exec(source)?.[1];
  if (text === undefined) return undefined;
  try {
    const declared = declaration.parse(parse(text));
    return { path, keepsDefaultCluster: declared.needs !== 'production cluster', ...declared };
  } catch (error) {
    const reason = error instanceof z.ZodError ? z.prettifyError(error) : String(error);
    throw new Error(`${path}: invalid declaration (see test/lab/README.md)\n${reason}`, { cause: error });
  }
}

export const testFiles = (): readonly string[] =>
  sources(['test'])
    .filter((path) => path.endsWith('.test.ts'))
    .toSorted();

export const declaredTests = (): readonly DeclaredTest[] =>
  testFiles().flatMap((path) => parseDeclaration(path, readFileSync(path, 'utf8')) ?? []);
