import { hash } from 'node:crypto';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { assertNoMask } from '../../core/secret-mask.ts';
import type { Resource } from '../contract.ts';
import { editResource, type PartOptions, type TextState } from './edit.ts';
import { validateOwnership } from './ownership.ts';
import { absolutePath } from './paths.ts';
import { fromByteString, insertLines, joinLines, splitLines, type TextLine, toByteString } from './text-lines.ts';

export interface BlockOptions extends PartOptions {
  /** Distinguishes multiple blocks in one file. */
  readonly name: string;
  /** The text of the block. Its line endings are converted to those of the file. */
  readonly content: string;
  /**
   * Places the block above the first matching line. By default, a new block is appended and an existing one stays in
   * place.
   */
  readonly above?: (line: string) => boolean;
}

/**
 * Manages one block between `# BEGIN name (konverge)` and `# END name (konverge)`. The rest of the file, its line
 * endings (including CRLF), owner and mode are preserved. A symlink or a file with unpaired markers is refused.
 * @throws BadInput if the name contains a line break or the content contains a marker
 */
export function block(path: string, options: BlockOptions): Resource<TextState> {
  assertNoMask(`block ${path}: content`, options.content);
  const { name, mode, above, validate } = options;
  validateOwnership({ mode });
  if (/[\r\n]/.test(name) || / \(konverge\)$/m.test(options.content)) {
    throw badInput(`block ${path}: ${name}: the name contains a line break or the content contains a marker`, {
      fix: 'use a single-line name, and remove the # BEGIN and # END lines from the content',
    });
  }
  const content = options.content.replace(/(?<![\r\n])[\r\n]+$/, '');
  const edit = (before: string): string => withBlock(before, toByteString(name), toByteString(content), above);
  return {
    ...editResource('block', path, name, {
      action: 'write block',
      edit,
      mode,
      validate,
      create: options.create === true ? (mode ?? 0o644) : undefined,
    }),
    refuse: (state) => unpairedMarkerError(state, name),
    evidence: { paths: [absolutePath('block', path)], digest: hash('sha256', content) },
  };
}

/**
 * Removes the named block and preserves the rest of the file, as `block` does. If the path is not a regular file, there
 * is nothing to do; symlinks are never followed. The id is `PATH: no NAME`.
 */
export function blockAbsent(
  path: string,
  name: string,
  { validate }: Pick<BlockOptions, 'validate'> = {},
): Resource<TextState> {
  const resource = editResource('blockAbsent', path, `no ${name}`, {
    action: 'remove block',
    edit: (before) => withoutBlock(before, toByteString(name)),
    validate,
  });
  return {
    ...resource,
    diff: (state, prior) => (state.type === 'file' ? resource.diff(state, prior) : []),
    refuse: (state) => unpairedMarkerError(state, name),
  };
}

/** Returns `text` without the named block. All strings are byte strings. */
export function withoutBlock(text: string, name: string): string {
  const lines = splitLines(text);
  return joinLines(linesOutside(lines, findBlocks(lines, name)));
}

const linesOutside = (lines: readonly TextLine[], { spans }: Blocks): readonly TextLine[] =>
  lines.filter((_, i) => !spans.some(([from, to]) => from <= i && i <= to));

/**
 * Returns `text` with exactly one block of this name: the first is updated and any others are removed. All strings are
 * byte strings.
 */
export function withBlock(text: string, name: string, content: string, above?: BlockOptions['above']): string {
  const { begin, end } = blockMarkers(name);
  const blockLines = [begin, ...(content === '' ? [] : content.split(/\r?\n/)), end];
  const lines = splitLines(text);
  const blocks = findBlocks(lines, name);
  const rest = linesOutside(lines, blocks);
  const position = blocks.spans[0]?.[0] ?? rest.length;
  const anchor = above === undefined ? -1 : rest.findIndex(({ body }) => above(fromByteString(body)));
  return joinLines(insertLines(rest, anchor === -1 ? position : Math.min(position, anchor), blockLines));
}

/** Returns an error for an unpaired marker, because the extent of the block is then unknown. */
function unpairedMarkerError(state: TextState, name: string): KonvergeError | undefined {
  const { unpaired } = findBlocks(splitLines(state.content?.toString('latin1') ?? ''), toByteString(name));
  if (unpaired === undefined) return undefined;
  const { begin, end } = blockMarkers(name);
  return refused(`line ${unpaired + 1} has an unpaired block marker`, {
    fix: `restore the pair of lines "${begin}" and "${end}", or remove them`,
  });
}

const blockMarkers = (name: string) => ({ begin: `# BEGIN ${name} (konverge)`, end: `# END ${name} (konverge)` });

interface Blocks {
  /** The first and last line index of each block. */
  readonly spans: readonly (readonly [number, number])[];
  /** The line index of the first unpaired marker. */
  readonly unpaired: number | undefined;
}

function findBlocks(lines: readonly TextLine[], name: string): Blocks {
  const { begin, end } = blockMarkers(name);
  const spans: [number, number][] = [];
  let unpaired: number | undefined;
  let start: number | undefined;
  for (const [i, { body }] of lines.entries()) {
    if (body !== begin && body !== end) continue;
    if (body === begin) unpaired ??= start;
    else if (start === undefined) unpaired ??= i;
    else spans.push([start, i]);
    start = body === begin ? i : undefined;
  }
  return { spans, unpaired: unpaired ?? start };
}
