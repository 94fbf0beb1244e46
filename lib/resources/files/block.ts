import { hash } from 'node:crypto';
import { badInput, type KonvergeError, refused } from '../../core/errors.ts';
import { refuseFault } from '../../core/faults.ts';
import { checkHostData } from '../../core/host-data.ts';
import { extendBatchable } from '../batched-write.ts';
import type { Resource } from '../contract.ts';
import { blockSubject } from '../subjects/subject.ts';
import { takeoverChange } from '../subjects/takeovers.ts';
import { withHostsBlockNote } from '../system/hostname-findings.ts';
import { editResource, type PartOptions, type TextState, textOf } from './edit.ts';
import { trim } from './ini-lines.ts';
import { findJoinedLine } from './line-context.ts';
import { mentionsAnyOf } from './mentions.ts';
import { validateOwnership } from './ownership.ts';
import { isUnreadable } from './path-probe.ts';
import { absolutePath } from './paths.ts';
import {
  findEndOfGlobals,
  findGlobalSetting,
  findIntendedMatch,
  isSshdFile,
  unclearScopeError,
} from './sshd-config.ts';
import { type DeclaredPart, withSshdFaults } from './sshd-settings.ts';
import {
  afterMark,
  fromByteString,
  insertLines,
  joinLines,
  splitLines,
  type TextLine,
  toByteString,
  withoutMark,
} from './text-lines.ts';

export interface BlockOptions extends PartOptions {
  /** Distinguishes multiple blocks in one file. */
  readonly name: string;
  /** The text of the block. Its line endings are converted to those of the file. */
  readonly content: string;
  /**
   * Places the block above the first matching line. By default, an existing block stays in place, and a new one is
   * appended, or goes above the first `Match` if it has global settings of sshd.
   */
  readonly above?: (line: string) => boolean;
  /**
   * Other marker lines, such as those of a block that Ansible wrote: a line in which `{mark}` stands for BEGIN and END,
   * or both lines.
   */
  readonly marker?: string | Markers;
}

type Markers = readonly [begin: string, end: string];

const ansibleName = 'ANSIBLE MANAGED BLOCK';

/**
 * Manages one block between `# BEGIN name (konverge)` and `# END name (konverge)`. The rest of the file, its line
 * endings (including CRLF), owner and mode are preserved. A symlink or a file with unpaired markers is refused.
 * @throws BadInput if the name contains a line break or the content contains a marker
 * @example
 * ```ts
 * await ensure(block('/etc/hosts', { name: 'databases', content: '192.0.2.41 db1\n192.0.2.42 db2' }));
 * ```
 */
export function block(path: string, options: BlockOptions): Resource<TextState> {
  checkHostData(`block ${path}: content`, options.content);
  const { name, mode, above, validate } = options;
  validateOwnership({ mode });
  const custom = parseMarker(`block ${path}`, options.marker);
  const hasMarker = splitLines(toByteString(options.content)).some(({ body }) =>
    custom?.some((marker) => isMarker(body, marker)),
  );
  if (/[\r\n]/.test(name) || / \(konverge\)[ \t]*$/m.test(options.content) || hasMarker) {
    throw badInput(`block ${path}: ${name}: the name contains a line break or the content contains a marker`, {
      fix: 'use a single-line name, and remove the # BEGIN and # END lines from the content',
    });
  }

  const content = options.content.replace(/(?<![\r\n])[\r\n]+$/, '');
  const target = absolutePath('block', path);
  const isGlobal = isSshdFile(target) && findGlobalSetting(toBodyLines(content)) !== -1;
  const place = (text: string): string =>
    withBlock(text, toByteString(name), toByteString(content), above, custom, isGlobal);
  const resource = editResource('block', path, name, {
    action: 'write block',
    traits: {
      hasOneContent: true,
      subjects: [blockSubject(target, name, custom?.map(fromByteString))],
    },
    edit: (before) => afterMark(before, place),
    concerns: mentionsAnyOf([name, ansibleName, ...(custom ?? [])]),
    placement: above && `above ${name}`,
    mode,
    validate,
    create: options.create === true ? (mode ?? 0o644) : undefined,
    evidence: { paths: [target], digest: hash('sha256', content) },
  });

  return extendBatchable(resource, {
    probe: withSshdFaults(withHostsBlockNote(resource.probe, target), target, (state) => findPart(state, name, custom)),
    diff(state, prior) {
      const changes = resource.diff(state, prior);
      return changes.length > 0 && replacesAnsibleCopy(state, name, content, custom)
        ? changes.map(takeoverChange)
        : changes;
    },
    refuse: (state) =>
      resource.refuse?.(state) ??
      unpairedMarkerError(state, name, custom) ??
      (isGlobal && above === undefined ? scopeError(path, findPart(state, name, custom)) : undefined) ??
      joinedMarkerError(path, place(withoutMark(textOf(state))), name, custom),
  });
}

/**
 * Removes the named block and preserves the rest of the file, as `block` does. If the path is not a regular file, there
 * is nothing to do; symlinks are never followed. The id is `PATH: no NAME`.
 * @example
 * ```ts
 * await ensure(blockAbsent('/etc/hosts', 'databases'));
 * ```
 */
export function blockAbsent(
  path: string,
  name: string,
  { validate, marker }: Pick<BlockOptions, 'validate' | 'marker'> = {},
): Resource<TextState> {
  const custom = parseMarker(`blockAbsent ${path}`, marker);
  const resource = editResource('blockAbsent', path, `no ${name}`, {
    action: 'remove block',
    traits: { absentSubjects: [blockSubject(absolutePath('blockAbsent', path), name, custom?.map(fromByteString))] },
    edit: (before) => afterMark(before, (text) => withoutBlock(text, toByteString(name), custom)),
    validate,
  });
  return extendBatchable(resource, {
    diff: (state, prior) => (state.type === 'file' || isUnreadable(state) ? resource.diff(state, prior) : []),
    refuse: (state) => resource.refuse?.(state) ?? unpairedMarkerError(state, name, custom),
  });
}

/** Returns `text` without the named block. All strings are byte strings. */
export function withoutBlock(text: string, name: string, custom?: Markers): string {
  const lines = splitLines(text);
  return joinLines(linesOutside(lines, findSpans(lines, name, custom)));
}

const linesOutside = (lines: readonly TextLine[], spans: readonly Span[]): readonly TextLine[] =>
  lines.filter((_, i) => !spans.some(([from, to]) => from <= i && i <= to));

/**
 * Returns `text` with exactly one block of this name: the first is updated and any others are removed. All strings are
 * byte strings.
 * @param isGlobal - whether a new block must be above sshd's `Match` blocks
 */
export function withBlock(
  text: string,
  name: string,
  content: string,
  above?: BlockOptions['above'],
  custom?: Markers,
  isGlobal = false,
): string {
  const [begin, end] = custom ?? blockMarkers(name);
  const body = toBodyLines(content);
  const lines = splitLines(text);
  const own = findSpans(lines, name, custom);
  const spans = own.length > 0 ? own : findAnsibleCopy(lines, body);
  const rest = linesOutside(lines, spans);
  const position = spans[0]?.[0] ?? (isGlobal ? findEndOfGlobals(rest) : rest.length);
  const anchor = above === undefined ? -1 : rest.findIndex((line) => above(fromByteString(line.body)));
  return joinLines(insertLines(rest, anchor === -1 ? position : Math.min(position, anchor), [begin, ...body, end]));
}

const toBodyLines = (content: string): readonly string[] => (content === '' ? [] : content.split(/\r?\n/));

function replacesAnsibleCopy(state: TextState, name: string, content: string, custom?: Markers): boolean {
  const lines = splitLines(withoutMark(textOf(state)));
  const hasOwn = findSpans(lines, toByteString(name), custom).length > 0;
  return !hasOwn && findAnsibleCopy(lines, toBodyLines(toByteString(content))).length > 0;
}

/** Returns the lines between the markers of all blocks that `blockAbsent` would remove. */
export function readBlock(state: TextState, name: string, marker?: Markers): readonly TextLine[] {
  const lines = splitLines(withoutMark(textOf(state)));
  const spans = findSpans(lines, toByteString(name), parseMarker(`block ${name}`, marker));
  return spans.flatMap(([from, to]) => lines.slice(from + 1, to));
}

/** Returns an error for an unpaired marker, because the extent of the block is then unknown. */
function unpairedMarkerError(state: TextState, name: string, custom?: Markers): KonvergeError | undefined {
  const lines = splitLines(withoutMark(textOf(state)));
  for (const markers of listMarkers(toByteString(name), custom)) {
    const { unpaired } = findBlocks(lines, markers);
    if (unpaired === undefined) continue;
    return refused(`line ${unpaired + 1} has an unpaired block marker`, {
      fix: `restore the pair of lines "${markers.map(fromByteString).join('" and "')}", or remove them`,
    });
  }
  return undefined;
}

function joinedMarkerError(path: string, text: string, name: string, custom?: Markers): KonvergeError | undefined {
  const lines = splitLines(text);
  const [span] = findSpans(lines, toByteString(name), custom);
  const joined = span && findJoinedLine(path, lines, span[0]);
  return joined && refuseFault(joined);
}

function scopeError(path: string, { bodies, indexes }: DeclaredPart): KonvergeError | undefined {
  const match = indexes.length === 0 ? findIntendedMatch(bodies) : undefined;
  return match === undefined ? undefined : unclearScopeError(path, match, '`above`');
}

function findPart(state: TextState, name: string, custom?: Markers): DeclaredPart {
  const lines = splitLines(withoutMark(textOf(state)));
  const bodies = lines.map(({ body }) => body);
  const [from, to] = findSpans(lines, toByteString(name), custom)[0] ?? [0, 0];
  const global = findGlobalSetting(bodies.slice(from, to));
  return { bodies, indexes: [...bodies.keys()].slice(from, to), global: global === -1 ? undefined : from + global };
}

/** An editor or formatter may have changed the spaces around a marker. */
const isMarker = (body: string, marker: string): boolean => trim(body) === trim(marker);

const blockMarkers = (name: string): Markers => [`# BEGIN ${name} (konverge)`, `# END ${name} (konverge)`];

/** A block with its own markers also replaces the one that it wrote without them. */
const listMarkers = (name: string, custom?: Markers): readonly Markers[] => [
  blockMarkers(name),
  ...(custom ? [custom] : []),
];

const expandMarker = (line: string): Markers => [line.replaceAll('{mark}', 'BEGIN'), line.replaceAll('{mark}', 'END')];

/** Returns byte strings. @throws BadInput */
function parseMarker(title: string, marker: BlockOptions['marker']): Markers | undefined {
  if (marker === undefined) return undefined;
  checkHostData(`${title}: marker`, marker);
  const [begin, end] = typeof marker === 'string' ? expandMarker(marker) : marker;
  if (!isMarker(begin, end) && [begin, end].every((line) => /^.+$/.test(line)))
    return [toByteString(begin), toByteString(end)];
  throw badInput(`${title}: marker does not give two different lines`, {
    fix: "write one line with {mark}, such as '# {mark} ANSIBLE MANAGED BLOCK'",
  });
}

const findSpans = (lines: readonly TextLine[], name: string, custom?: Markers): readonly Span[] =>
  listMarkers(name, custom)
    .flatMap((markers) => findBlocks(lines, markers).spans)
    .toSorted(([a], [b]) => a - b);

/** Ansible's default markers name no block, so only the content shows that it is the same one. */
const findAnsibleCopy = (lines: readonly TextLine[], content: readonly string[]): readonly Span[] =>
  findBlocks(lines, expandMarker(`# {mark} ${ansibleName}`)).spans.filter(
    ([from, to]) => to - from - 1 === content.length && content.every((line, i) => lines[from + 1 + i]?.body === line),
  );

/** The first and last line index of a block. */
type Span = readonly [number, number];

interface Blocks {
  readonly spans: readonly Span[];
  /** The line index of the first unpaired marker. */
  readonly unpaired: number | undefined;
}

function findBlocks(lines: readonly TextLine[], [begin, end]: Markers): Blocks {
  const spans: Span[] = [];
  let unpaired: number | undefined;
  let start: number | undefined;
  for (const [i, { body }] of lines.entries()) {
    const isBegin = isMarker(body, begin);
    if (!isBegin && !isMarker(body, end)) continue;
    if (isBegin) unpaired ??= start;
    else if (start === undefined) unpaired ??= i;
    else spans.push([start, i]);
    start = isBegin ? i : undefined;
  }
  return { spans, unpaired: unpaired ?? start };
}
