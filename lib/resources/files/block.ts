import { createHash } from 'node:crypto';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import type { Resource } from '../contract.ts';
import { edited } from './edit.ts';
import { absolutePath } from './paths.ts';
import type { TextState } from './text-edit.ts';
import { fromByteString, insertLines, joinLines, splitLines, type TextLine, toByteString } from './text-lines.ts';

export interface BlockOptions {
  /** tells several blocks of one file apart */
  readonly name: string;
  /** its lines get the line ends of the file */
  readonly content: string;
  /** it goes above the first line for which this is true; default: a new one goes to the end, an old one stays in its place */
  readonly above?: (line: string) => boolean;
  /** makes a missing file; default false: it is refused */
  readonly create?: boolean;
  /** default: the file's own, 0644 for a new one */
  readonly mode?: number;
}

/**
 * The file holds one block `# BEGIN name (konverge)` … `# END name (konverge)` with this content; all else in it, its
 * line ends (also CRLF), its owner and mode are kept. A symlink is refused.
 * @throws BadInput when the name or the content holds a marker or line end that would break the block
 * A file in which the markers do not pair up is refused.
 */
export function block(path: string, options: BlockOptions): Resource<TextState> {
  const { name, mode, above } = options;
  if (/[\r\n]/.test(name) || / \(konverge\)$/m.test(options.content)) {
    throw badInput(`block ${path}: ${name}: the name has several lines, or the content holds a marker`, {
      fix: 'take a short name, and leave the lines # BEGIN and # END to the block',
    });
  }
  const content = options.content.replace(/(?<![\r\n])[\r\n]+$/, '');
  const edit = (before: string): string => withBlock(before, toByteString(name), toByteString(content), above);
  return {
    ...edited('block', path, name, { edit, mode, create: options.create === true ? (mode ?? 0o644) : undefined }),
    refuse: (state) => damaged(state, name),
    evidence: { paths: [absolutePath('block', path)], digest: createHash('sha256').update(content).digest('hex') },
  };
}

/**
 * The file holds no block of this name; all else in it stays as with `block`. Where there is no regular file there is none: a link
 * is never followed, also not by `block`. id = `path: no name`
 */
export function blockAbsent(path: string, name: string): Resource<TextState> {
  const wish = edited('blockAbsent', path, `no ${name}`, {
    edit: (before) => withoutBlock(before, toByteString(name)),
  });
  return {
    ...wish,
    diff: (state, seen) => (state.type === 'file' ? wish.diff(state, seen) : []),
    refuse: (state) => damaged(state, name),
  };
}

/** `text` with no block of this name, both with one character a byte. Pure. */
export function withoutBlock(text: string, name: string): string {
  const all = splitLines(text);
  return joinLines(outside(all, blocksIn(all, name)));
}

const outside = (all: readonly TextLine[], { spans }: Blocks): readonly TextLine[] =>
  all.filter((_, i) => !spans.some(([from, to]) => from <= i && i <= to));

/**
 * `text` with exactly one block of this name: the first one has the content, further ones go. All have one character a byte.
 * Pure.
 */
export function withBlock(text: string, name: string, content: string, above?: BlockOptions['above']): string {
  const { begin, end } = markersOf(name);
  const fresh = [begin, ...(content === '' ? [] : content.split(/\r?\n/)), end];
  const all = splitLines(text);
  const blocks = blocksIn(all, name);
  const rest = outside(all, blocks);
  const place = blocks.spans[0]?.[0] ?? rest.length;
  const highest = above === undefined ? -1 : rest.findIndex(({ body }) => above(fromByteString(body)));
  return joinLines(insertLines(rest, highest === -1 ? place : Math.min(place, highest), fresh));
}

/** What is said of a file in which a marker has no partner: nobody knows what is the block's. */
function damaged(state: TextState, name: string): KonvergeError | undefined {
  const content = 'content' in state ? state.content : undefined;
  const { alone } = blocksIn(splitLines(content?.toString('latin1') ?? ''), toByteString(name));
  if (alone === undefined) return undefined;
  const { begin, end } = markersOf(name);
  return refused(`line ${alone + 1} is a marker of the block without its partner`, {
    fix: `make the lines "${begin}" and "${end}" a pair again, or remove them`,
  });
}

const markersOf = (name: string) => ({ begin: `# BEGIN ${name} (konverge)`, end: `# END ${name} (konverge)` });

interface Blocks {
  /** first and last line of each */
  readonly spans: readonly (readonly [number, number])[];
  /** the first marker without a partner */
  readonly alone: number | undefined;
}

function blocksIn(all: readonly TextLine[], name: string): Blocks {
  const { begin, end } = markersOf(name);
  const marks = all.flatMap(({ body }, i) => (body === begin || body === end ? [{ i, opens: body === begin }] : []));
  const pairs = marks.map((mark, k) => ({ mark, next: marks[k + 1], before: marks[k - 1] }));
  return {
    spans: pairs.flatMap(({ mark, next }) => (mark.opens && next?.opens === false ? [[mark.i, next.i] as const] : [])),
    alone: pairs.find(({ mark, next, before }) => (mark.opens ? next?.opens !== false : before?.opens !== true))?.mark
      .i,
  };
}
