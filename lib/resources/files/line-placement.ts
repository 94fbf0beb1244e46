// Decides which lines of a file `line` replaces, and where a new one goes. All strings are byte strings.

import { indentOf } from './ini-lines.ts';
import { type Block, isActive, isWithin, listBlocks, topLevel } from './line-blocks.ts';
import { findEndOfGlobals, isGlobalSetting, isSshdFile } from './sshd-config.ts';
import { afterMark, insertLines, joinLines, lineMatcher, splitLines, type TextLine } from './text-lines.ts';

export interface Placement {
  /** Some programs have their own kind of block. */
  readonly path?: string;
  readonly match?: RegExp;
  readonly replace?: 'all' | 'first' | 'last';
  readonly after?: RegExp;
  readonly before?: RegExp;
}

export interface LinePlan {
  /** The index of the line that becomes the desired one, and then those of the lines to remove. All are in one block. */
  readonly replaced: readonly number[];
  /** Where the line is inserted if it replaces none. */
  readonly position: number;
  /** The active matches, if they are in several blocks and nothing tells which one is meant. */
  readonly ambiguous: readonly number[];
}

/** Returns `text` with the desired line. Pure and idempotent. */
export const withLine = (text: string, desired: string, placement: Placement): string =>
  afterMark(text, (rest) => joinLines(placeLine(splitLines(rest), desired, placement)));

function placeLine(lines: readonly TextLine[], desired: string, placement: Placement): readonly TextLine[] {
  const { replaced, position } = planLine(lines, desired, placement);
  const [first, ...others] = replaced;
  if (first === undefined) return insertLines(lines, position, [desired]);

  const removed = new Set(others);
  return lines
    .map((current, index) => (index === first ? { body: desired, end: current.end } : current))
    .filter((_, index) => !removed.has(index));
}

/** The part of the file above `before`. */
interface Search {
  readonly bodies: readonly string[];
  readonly blocks: readonly Block[];
  readonly desired: string;
}

export function planLine(all: readonly TextLine[], desired: string, placement: Placement): LinePlan {
  const { path = '', match, replace = 'all', after, before } = placement;
  const end = all.findIndex(lineMatcher(before));
  const lines = end === -1 ? all : all.slice(0, end);
  const bodies = lines.map(({ body }) => body);
  const search = { bodies, blocks: listBlocks(path, bodies), desired };

  const find = (test: (current: TextLine) => boolean): readonly number[] =>
    lines.flatMap((current, index) => (test(current) ? [index] : []));
  const isMatch = lineMatcher(match);
  const found = find((current) => isMatch(current) || current.body === desired);
  const anchors = find(lineMatcher(after));

  const isGlobal = isMeantGlobally(desired, placement);
  const position = (anchors.at(-1) ?? (isGlobal ? findEndOfGlobals(all, lines.length) : lines.length) - 1) + 1;
  const preferred = anchors.length > 0 ? findBlockAt(path, search, position) : undefined;

  let candidates = found;
  if (isGlobal && (preferred ?? topLevel) === topLevel) candidates = selectGlobal(search, found, before);
  // An anchor that is itself replaced names no block.
  else if (preferred !== undefined && !anchors.some((index) => found.includes(index)))
    candidates = selectNamed(search, found, anchors, preferred);

  const hasReplacedAnchor = after !== undefined && anchors.length === 0;
  if (replace === 'all') return { ...selectBlock(search, candidates, preferred, hasReplacedAnchor), position };

  // A line that does not match its own pattern would otherwise replace one more match in each run.
  const equal = candidates.filter((index) => bodies[index] === desired);
  const choices = equal.length > 0 && !isMatch({ body: desired, end: '' }) ? equal : candidates;
  return { replaced: replace === 'first' ? choices.slice(0, 1) : choices.slice(-1), position, ambiguous: [] };
}

/** Returns the block that a line at this position is meant for. A comment above it describes what follows. */
function findBlockAt(path: string, { bodies, blocks, desired }: Search, position: number): Block | undefined {
  const next = isActive(bodies[position - 1] ?? '')
    ? -1
    : bodies.findIndex((body, i) => i >= position && isActive(body));
  if (next === -1) return listBlocks(path, [...bodies.slice(0, position), desired]).at(-1);
  return blocks.includes(next) ? next : blocks[next];
}

/** Whether it is a setting of sshd that the author has neither indented nor placed below a `Match`. */
export const isMeantGlobally = (desired: string, { path = '', after }: Placement): boolean =>
  isSshdFile(path) && isGlobalSetting(desired) && !/match/i.test(after?.source ?? '');

/**
 * If the line itself is the only match and is in a `Match` block, it may have been put there on purpose. A global copy
 * could then lock users out, so the file stays, and the host fails at the end unless `before` settles it.
 */
function selectGlobal(
  { bodies, blocks, desired }: Search,
  found: readonly number[],
  before?: RegExp,
): readonly number[] {
  const isOnlyCopy = before === undefined && found.length === 1 && found.every((index) => bodies[index] === desired);
  return isOnlyCopy ? found : found.filter((index) => blocks[index] === topLevel);
}

/** Returns the matches in the blocks that `after` names. `preferred` is the one in which a new line would be. */
function selectNamed(
  { bodies, blocks, desired }: Search,
  found: readonly number[],
  anchors: readonly number[],
  preferred: Block,
): readonly number[] {
  // A comment names no block: it may introduce the next one. Its active line may be elsewhere.
  if (anchors.every((index) => !isActive(bodies[index] ?? ''))) return found;

  const openers = new Set(blocks);
  const earlier = anchors.slice(0, -1).map((index) => (openers.has(index) ? index : (blocks[index] ?? topLevel)));
  const named = [...new Set([preferred, ...earlier])];
  const indent = indentOf(desired).length;

  return found.filter((index) => {
    const block = blocks[index] ?? topLevel;
    // An author who indents the line has shown its depth.
    const isDeeper = indent > 0 && indentOf(bodies[index] ?? '').length > indent;
    return named.some((outer) => block === outer || (!isDeeper && isWithin(blocks, block, outer)));
  });
}

/** Returns `ssl` for `ssl = on`, `SSL on` and `#ssl: on`. A word such as `export` is not the key. */
export const keyOf = (body: string): string | undefined =>
  /^[\s#;]*(?:(?:export|alias|set|setenv|define)\s+)?([^\s=:]*)/.exec(body.toLowerCase())?.[1];

/**
 * Returns the candidates of the one block that the line is meant for.
 * @param hasReplacedAnchor - whether `after` matches nothing, as when the line has taken the place of its match
 */
function selectBlock(
  { bodies, blocks, desired }: Search,
  candidates: readonly number[],
  preferred: Block | undefined,
  hasReplacedAnchor: boolean,
): Omit<LinePlan, 'position'> {
  const isSetting = (index: number): boolean => isActive(bodies[index] ?? '') || bodies[index] === desired;
  const isPreferred = (index: number): boolean => blocks[index] === preferred;
  // The first sign that some of the candidates have decides among them.
  const signs = [
    (index: number) => isSetting(index) && isPreferred(index),
    (index: number) => indentOf(bodies[index] ?? '') === indentOf(desired),
    isSetting,
    isPreferred,
    (index: number) => hasReplacedAnchor && bodies[index] === desired,
  ];
  const likely = signs.reduce((indexes, sign) => (indexes.some(sign) ? indexes.filter(sign) : indexes), candidates);

  const [first = 0] = likely;
  const differs = (index: number): boolean => bodies[index] !== desired && isActive(bodies[index] ?? '');
  const isAmbiguous = likely.some((index) => blocks[index] !== blocks[first]) && likely.some(differs);
  return {
    replaced: candidates.filter((index) => blocks[index] === blocks[first]),
    ambiguous: isAmbiguous ? likely : [],
  };
}
