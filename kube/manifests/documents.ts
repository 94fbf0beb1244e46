import { boolYaml11Tag, CORE_SCHEMA, defineScalarTag, intCoreTag, intYaml11Tag, loadAll, mergeTag } from 'js-yaml';
import { z } from 'zod';
import { explainSyntaxError, findConfusingCharacter } from '../../lib/core/characters.ts';
import { badInput } from '../../lib/core/errors.ts';
import { normalizeText } from '../../lib/core/text.ts';

// Uses js-yaml because manifests have thousands of lines. The `yaml` package, which preserves positions and comments
// for hand-edited files, takes four times as long.

/** Matches Go's sigs.k8s.io/yaml: `yes`, 0644 and `<<` follow YAML 1.1, but 12:30 and 2020-01-01 are strings. */
const schema = CORE_SCHEMA.withTags(
  boolYaml11Tag,
  mergeTag,
  defineScalarTag(intYaml11Tag.tagName, {
    ...intYaml11Tag,
    resolve: (text, ...args) => (/[:o]/.test(text) ? intCoreTag : intYaml11Tag).resolve(text, ...args),
  }),
);

/** The largest real manifests, sets of CustomResourceDefinitions, have about 10 MiB and nest 40 levels deep. */
const maxMebibytes = 64;
const maxDepth = 200;

/** Lazily parses a manifest as kubectl does, skipping empty documents. @throws BadInput for invalid YAML */
export function* manifestDocuments(text: string): Generator<unknown, void> {
  let line = 1;
  // `---` at the start of a line is never content (YAML 1.2 §9.1.2).
  for (const part of prepareText(text).split(/^(?=---\s)/m)) {
    const documents = parsePart(part, line);
    if (part.includes('&') && exceedsValueLimit(documents)) {
      const message = `the manifest has recursive or excessively nested aliases (*name) in the document at line ${line}`;
      throw badInput(message, { fix: 'replace the aliases with their values' });
    }
    yield* documents;
    line += part.split('\n').length - 1;
  }
}

function prepareText(raw: string): string {
  if (raw.length > maxMebibytes * 2 ** 20)
    throw badInput(`the manifest is larger than the limit of ${maxMebibytes} MiB`, {
      fix: 'split it into several manifests',
    });
  const result = normalizeText(raw);
  if (result.text === undefined)
    throw badInput(`the manifest ${result.problem}${result.line === undefined ? '' : `, at line ${result.line}`}`, {
      fix: result.fix,
    });
  checkKeys(result.text);
  return result.text;
}

/** A field with such a character in its name or indentation is dropped or misplaced. Only top-level lines are surely no content. */
function checkKeys(text: string): void {
  for (const { 0: line, index } of text.matchAll(/^(?![ #])[!-~]*[^\n -~].*/gm)) {
    const cause = findConfusingCharacter(line.split(/:(?: |$)/, 1)[0] ?? '', 'plain');
    if (cause === undefined) continue;
    throw badInput(`line ${text.slice(0, index).split('\n').length} of the manifest ${cause.message}`, {
      fix: cause.fix,
    });
  }
}

/** A js-yaml error. Any other error is attributed to the start of the document. */
const yamlError = z
  .object({ reason: z.string(), mark: z.object({ line: z.number() }) })
  .catch({ reason: 'cannot parse the document', mark: { line: 0 } });

function parsePart(text: string, firstLine: number): readonly unknown[] {
  try {
    // With `json`, the last duplicate key wins.
    return loadAll(text, { schema, json: true, maxDepth }).filter((document) => document !== null);
  } catch (error) {
    // The error is not attached as the cause, because it quotes the text and a manifest may contain Secrets.
    const { reason, mark } = yamlError.parse(error);
    const cause = explainSyntaxError(text.split('\n')[mark.line] ?? '');
    const suffix = cause === undefined ? '' : `, which ${cause.message}`;
    throw badInput(`the manifest is not valid YAML: ${reason}, at line ${firstLine + mark.line}${suffix}`, {
      fix: cause?.fix ?? 'correct the YAML at that line',
    });
  }
}

/** More values than the API server accepts bytes for one object. */
const maxValues = 3_000_000;

function exceedsValueLimit(root: object): boolean {
  const values: unknown[] = [root];
  for (const value of values) {
    if (values.length > maxValues) return true;
    if (typeof value === 'object' && value !== null) for (const child of Object.values(value)) values.push(child);
  }
  return false;
}
