import { refused } from '../../lib/index.ts';

// Edits a Corefile in place, so that everything else in it keeps its text: https://coredns.io/manual/configuration/

interface Token {
  readonly text: string;
  readonly start: number;
  readonly end: number;
  readonly startsLine: boolean;
}

interface ServerBlock {
  readonly keys: readonly string[];
  readonly start: number;
  /** The position of its closing brace. */
  readonly close: number;
  /** Each plugin with its arguments, and the end of its last argument or of its options. */
  readonly plugins: readonly { readonly words: readonly Token[]; readonly end: number }[];
}

const fix = 'correct it with `kubectl -n kube-system edit configmap coredns`';

function tokenize(corefile: string): readonly Token[] {
  const tokens: Token[] = [];
  for (const { 0: text, index: start } of corefile.matchAll(/#.*|"(?:\\[\s\S]|[^"\\])*"?|[^\s#]+/g)) {
    if (text.startsWith('#')) continue;
    const startsLine = corefile.slice(tokens.at(-1)?.end ?? 0, start).includes('\n') || tokens.length === 0;
    tokens.push({ text, start, end: start + text.length, startsLine });
  }
  return tokens;
}

/** @throws Refused if the braces do not match */
function parseBlocks(corefile: string): readonly ServerBlock[] {
  const blocks: ServerBlock[] = [];
  let keys: Token[] = [];
  let plugins: { words: Token[]; end: number }[] = [];
  let depth = 0;
  for (const token of tokenize(corefile)) {
    const plugin = plugins.at(-1);
    if (token.text === '{') depth++;
    else if (token.text === '}') {
      if (--depth < 0) break;
      if (depth > 0 && plugin !== undefined) plugin.end = token.end;
      if (depth > 0) continue;
      const names = keys.flatMap(({ text }) => text.split(',')).filter((name) => name !== '');
      blocks.push({ keys: names, start: keys[0]?.start ?? token.start, close: token.start, plugins });
      [keys, plugins] = [[], []];
    } else if (depth === 0) {
      // A line without a block is an import. A comma continues the list of zones on the next line.
      keys = token.startsLine && keys.at(-1)?.text.endsWith(',') !== true ? [token] : [...keys, token];
    } else if (depth === 1 && (token.startsLine || plugin === undefined)) {
      plugins.push({ words: [token], end: token.end });
    } else if (depth === 1 && plugin !== undefined) {
      plugin.words.push(token);
      plugin.end = token.end;
    }
  }
  if (depth !== 0) throw refused('the Corefile of CoreDNS has unbalanced braces', { fix });
  return blocks;
}

export const rootZone = '.';

/** Reduces the spellings of a zone on port 53, such as `dns://Corp.Example.:53`, to one. */
const toZone = (key: string): string => key.toLowerCase().replaceAll(/^dns:\/\/|\.?(?::53)?$/g, '') || rootZone;

function findBlock(corefile: string, zone: string): ServerBlock | undefined {
  const block = parseBlocks(corefile).find(({ keys }) => keys.some((key) => toZone(key) === zone));
  if (zone === rootZone && block === undefined) throw refused('the Corefile has no server block .:53', { fix });
  if (zone !== rootZone && block !== undefined && block.keys.length > 1) {
    throw refused(`the Corefile serves ${zone} in one block with other zones: ${block.keys.join(' ')}`, {
      fix: `remove ${zone} from coredns.stubDomains, or from that block with \`kubectl -n kube-system edit configmap coredns\``,
    });
  }
  return block;
}

/** Returns the `forward` that covers the whole zone. */
const findForward = ({ plugins }: ServerBlock, zone: string) =>
  plugins.find(
    ({ words: [name, from] }) => name?.text === 'forward' && [rootZone, zone].includes(toZone(from?.text ?? '')),
  );

/** The name servers of a zone. Null stands for a zone without a server block, and `[]` for a block without `forward`. */
export type Targets = readonly string[] | null;

/** @throws Refused if the Corefile cannot be edited for this zone */
export function getTargets(corefile: string, zone: string): Targets {
  const block = findBlock(corefile, zone);
  if (block === undefined) return null;
  return (findForward(block, zone)?.words ?? []).slice(2).map(({ text }) => text);
}

/** Returns the Corefile in which `getTargets` finds these targets. @throws Refused as it does */
export function setTargets(corefile: string, zone: string, targets: Targets): string {
  if (JSON.stringify(getTargets(corefile, zone)) === JSON.stringify(targets)) return corefile;
  const block = findBlock(corefile, zone);
  const line = `forward . ${targets?.join(' ')}`;
  const replace = (start: number, end: number, text: string): string =>
    `${corefile.slice(0, start)}${text}${corefile.slice(end)}`;
  if (block === undefined) {
    const body = ['errors', 'cache 30', ...(targets?.length === 0 ? [] : [line])].map((row) => `    ${row}\n`).join('');
    return `${corefile}${corefile.endsWith('\n') ? '' : '\n'}${zone}:53 {\n${body}}\n`;
  }
  if (targets === null) return removeRange(corefile, block.start, block.close + 1);
  const forward = findForward(block, zone);
  const [name, from] = forward?.words ?? [];
  if (forward === undefined || name === undefined || from === undefined) {
    return replace(block.close, block.close, `${corefile[block.close - 1] === '\n' ? '' : '\n'}    ${line}\n`);
  }
  if (targets.length === 0) return removeRange(corefile, name.start, forward.end);
  return replace(from.end, forward.words.at(-1)?.end ?? from.end, ` ${targets.join(' ')}`);
}

/** Also removes the line if nothing else is left in it. */
function removeRange(text: string, start: number, end: number): string {
  const lineStart = text.slice(0, start).lastIndexOf('\n') + 1;
  const [rest] = /^[ \t\r]*\n/.exec(text.slice(end)) ?? [];
  return rest !== undefined && text.slice(lineStart, start).trim() === ''
    ? `${text.slice(0, lineStart)}${text.slice(end + rest.length)}`
    : `${text.slice(0, start)}${text.slice(end)}`;
}

/** The arguments of an option of `forward`. Null stands for an option that is not set. */
export type OptionArguments = readonly string[] | null;

/** Returns the root zone's `forward`, the braces around its options, and the last line that sets the option `name`. */
function findOption(corefile: string, name: string) {
  const block = findBlock(corefile, rootZone);
  const forward = block && findForward(block, rootZone);
  const start = forward?.words.at(-1)?.end ?? 0;
  const [open, ...inner] = tokenize(corefile).filter(
    (token) => token.start >= start && token.end <= (forward?.end ?? 0),
  );
  const close = inner.pop();
  const lines: Token[][] = [];
  for (const token of inner) {
    if (token.startsLine || lines.length === 0) lines.push([]);
    lines.at(-1)?.push(token);
  }
  return { forward, start, open, close, line: lines.findLast(([first]) => first?.text === name) };
}

/** Returns an option of the root zone's `forward`. @throws Refused if the Corefile cannot be edited */
export const getOption = (corefile: string, name: string): OptionArguments =>
  findOption(corefile, name)
    .line?.slice(1)
    .map(({ text }) => text) ?? null;

/** Returns the Corefile in which `getOption` finds these arguments. @throws Refused if it has no `forward` for them */
export function setOption(corefile: string, name: string, args: OptionArguments): string {
  if (JSON.stringify(getOption(corefile, name)) === JSON.stringify(args)) return corefile;
  const { forward, start, open, close, line = [] } = findOption(corefile, name);
  if (forward === undefined) {
    throw refused('the server block .:53 of the Corefile has no `forward .` to take the options', {
      fix: 'set coredns.upstreams, or remove coredns.forward',
    });
  }
  const replace = (from: number, to: number, text: string): string =>
    `${corefile.slice(0, from)}${text}${corefile.slice(to)}`;
  const option = [name, ...(args ?? [])].join(' ');
  if (open === undefined || close === undefined) return replace(start, start, ` {\n       ${option}\n    }`);
  const [first, last] = [line[0], line.at(-1)];
  if (first === undefined || last === undefined) {
    const end = corefile.slice(0, close.start).trimEnd().length;
    return replace(end, end, `\n       ${option}${close.startsLine ? '' : '\n'}`);
  }
  if (args !== null) return replace(first.start, last.end, option);
  const isAlone = `${corefile.slice(open.end, first.start)}${corefile.slice(last.end, close.start)}`.trim() === '';
  // The option may be set more than once.
  return isAlone ? replace(start, close.end, '') : setOption(removeRange(corefile, first.start, last.end), name, null);
}
