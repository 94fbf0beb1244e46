import { boolYaml11Tag, CORE_SCHEMA, defineScalarTag, intCoreTag, intYaml11Tag, loadAll, mergeTag } from 'js-yaml';
import { z } from 'zod';
import { badInput } from '../../core/errors.ts';

// By js-yaml: `yaml`, which keeps lines and comments for what people edit, takes four times as long, and a manifest has thousands of lines.

/** As Go reads it (sigs.k8s.io/yaml): `yes`, 0644 and `<<` of YAML 1.1, but 12:30 and 2020-01-01 are texts. */
const schema = CORE_SCHEMA.withTags(
  boolYaml11Tag,
  mergeTag,
  defineScalarTag(intYaml11Tag.tagName, {
    ...intYaml11Tag,
    resolve: (text, ...more) => (/[:o]/.test(text) ? intCoreTag : intYaml11Tag).resolve(text, ...more),
  }),
);

/** The documents of a manifest, as kubectl reads them, each when it is asked for; empty ones are left out. @throws BadInput when it is no YAML */
export function* manifestDocuments(text: string): Generator<unknown, void> {
  let line = 1;
  // `---` at the beginning of a line is never content: YAML 1.2 §9.1.2.
  for (const part of text.split(/^(?=---\s)/m)) {
    const documents = load(part, line);
    if (part.includes('&') && isEndless(documents)) {
      throw badInput(`the manifest's aliases (*name) stand for themselves or for far too much, from line ${line} on`, {
        fix: 'write out what they stand for',
      });
    }
    yield* documents;
    line += part.split('\n').length - 1;
  }
}

/** What js-yaml throws; whatever else it may is told of the document as a whole. */
const complaint = z
  .object({ reason: z.string(), mark: z.object({ line: z.number() }) })
  .catch({ reason: 'its document cannot be read', mark: { line: 0 } });

function load(text: string, firstLine: number): readonly unknown[] {
  try {
    // json: of a key that stands twice the last one counts.
    return loadAll(text, { schema, json: true }).filter((document) => document !== null);
  } catch (error) {
    // Not as its cause: that quotes the text, and a manifest may hold Secrets.
    const { reason, mark } = complaint.parse(error);
    throw badInput(`the manifest is no YAML: ${reason}, at line ${firstLine + mark.line}`, {
      fix: 'correct it there',
    });
  }
}

/** More values than an API server takes bytes for one object. */
const mostValues = 3_000_000;

function isEndless(whole: object): boolean {
  const values: unknown[] = [whole];
  for (const value of values) {
    if (values.length > mostValues) return true;
    if (typeof value === 'object' && value !== null) for (const below of Object.values(value)) values.push(below);
  }
  return false;
}
