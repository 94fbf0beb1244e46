// Finds the blocks of a configuration file, in which one key rightly appears once each: sections, braces, tags and
// indentation. All strings are byte strings.

import { indentOf } from './ini-lines.ts';
import { isContinued } from './line-context.ts';
import { isSshdFile, listSshdBlocks } from './sshd-config.ts';

/** The index of the line that opens a block. */
export type Block = number;

/** The block of the lines that are in no other. */
export const topLevel: Block = -1;

export const isActive = (body: string): boolean => !/^\s*(?:[#;]|\/\/|$)/.test(body);

/** A header starts a block that ends at the next header. These do so in any file. */
const commonHeader = /^[ \t]*\[\[?[^\s[\]][^[\]]*\]\]?[ \t]*(?:[#;].*)?$|^[ \t]*Match[ \t]/;

const headersByPath: readonly (readonly [path: RegExp, header: RegExp])[] = [
  [/\/ssh_config(\.d\/[^/]+)?$|\/\.ssh\/config$/, /^\s*(?:host|match)[\s=]/i],
  [/\/haproxy[^/]*\.cfg$/, /^\s*(?:global|defaults|frontend|backend|listen|resolvers|userlist|peers|cache)(?:\s|$)/],
  [/\/network\/interfaces(\.d\/[^/]+)?$/, /^\s*(?:iface|mapping)\s/],
];

interface OpenBlock {
  readonly block: Block;
  readonly end: 'header' | 'bracket' | 'indentation';
  readonly indent: number;
}

/** Returns the innermost block of each line. A line that opens a block is in the block around that. */
export function listBlocks(path: string, bodies: readonly string[]): readonly Block[] {
  if (isSshdFile(path)) return listSshdBlocks(bodies);

  const ownHeader = headersByPath.find(([pattern]) => pattern.test(path))?.[1];
  const open: OpenBlock[] = [];
  const blocks: Block[] = [];
  let lastActive = topLevel;

  for (const [index, body] of bodies.entries()) {
    const indent = indentOf(body).length;
    const depth = open.findLastIndex((each) => each.end !== 'indentation' || each.indent < indent) + 1;
    const isRest = isContinued(bodies[index - 1] ?? '');
    const isHeader = (commonHeader.test(body) || ownHeader?.test(body) === true) && !open.some(endsAtBracket);

    if (isRest) blocks.push(blocks.at(-1) ?? topLevel);
    else blocks.push(isHeader ? topLevel : (open[depth - 1]?.block ?? topLevel));
    if (isRest || !isActive(body)) continue;

    open.length = isHeader ? 0 : depth;
    const brackets = listBrackets(body);
    // A brace on a line of its own belongs to the line above.
    const block = body.trim() === '{' && lastActive !== topLevel ? lastActive : index;
    for (const bracket of brackets) {
      if (bracket === '{') open.push({ block, end: 'bracket', indent });
      else if (open.some(endsAtBracket)) open.length = open.findLastIndex(endsAtBracket);
    }

    if (isHeader) open.push({ block, end: 'header', indent });
    else if (brackets.length === 0 && !isStatement(body)) open.push({ block, end: 'indentation', indent });
    lastActive = index;
  }
  return blocks;
}

const endsAtBracket = ({ end }: OpenBlock): boolean => end === 'bracket';

/** Such a line is complete, however the next one is indented. */
const isStatement = (body: string): boolean => /^[ \t]*(?:export )?[^\s=]+[ \t]*=|;[ \t]*(?:#.*)?$/.test(body);

/** Returns the braces outside quotes and comments. A tag on a line of its own counts as one. */
function listBrackets(body: string): readonly string[] {
  const content = body.trim();
  if (/^<\/\w[^<]*>$/.test(content)) return ['}'];
  if (/^<\w.*[^/]>$|^<\w>$/.test(content)) return content.includes('</') ? [] : ['{'];
  return content.replaceAll(/"[^"]*"|'[^']*'|\s(?:#|\/\/).*/g, '').match(/[{}]/g) ?? [];
}

/** Whether `block` is `outer`, or lies in it. */
export function isWithin(blocks: readonly Block[], block: Block, outer: Block): boolean {
  let current = block;
  while (current > outer) current = blocks[current] ?? topLevel;
  return current === outer;
}
