// Adds a port to the text of hosts.ts and of a playbook. Each edit returns undefined for a form that it does not know.

import type { PortPlays } from './plays.ts';
import { indent, toLiteral } from './source-text.ts';

/** Replaces the content of comments and strings with spaces, so that a search finds only code, at the same offsets. */
const blankOut = (source: string): string =>
  source.replaceAll(/\/\/.*|\/\*[^]*?\*\/|(['"`])(?:\\.|(?!\1)[^\\])*\1/g, (text, quote?: string) =>
    quote === undefined ? text.replaceAll(/./g, ' ') : `${quote}${' '.repeat(text.length - 2)}${quote}`,
  );

/** Returns the offset of the bracket that closes the one at `start`. */
function findClosing(code: string, start: number): number {
  let depth = 0;
  for (const { 0: bracket, index } of code.slice(start).matchAll(/[()[\]{}]/g)) {
    depth += '([{'.includes(bracket) ? 1 : -1;
    if (depth === 0) return start + index;
  }
  return code.length;
}

const insert = (source: string, offset: number, text: string): string =>
  source.slice(0, offset) + text + source.slice(offset);

interface PlaybookCall {
  readonly path: string;
  readonly without: readonly string[];
  /** The offsets of the end of the path, and of the closing parenthesis. */
  readonly pathEnd: number;
  readonly end: number;
}

/** Lists the calls of `ansiblePlaybook` that have a literal path. */
export function listPlaybookCalls(source: string): readonly PlaybookCall[] {
  const code = blankOut(source);
  return [...code.matchAll(/\bansiblePlaybook(\(\s*['"`])( *)['"`]/dg)].map(({ 0: text, index, indices }) => {
    const [pathEnd, end] = [index + text.length, findClosing(code, index + 'ansiblePlaybook'.length)];
    const list = /\bwithout:\s*\[([^\]]*)\]/.exec(source.slice(pathEnd, end))?.[1] ?? '';
    const without = [...list.matchAll(/(['"])(.*?)\1/g)].map(([, , name = '']) => name);
    return { path: source.slice(...(indices?.[2] ?? [])), without, pathEnd, end };
  });
}

/** Lists the role in `without` of the call with this index. */
export function leaveOut(source: string, index: number, role: string): string | undefined {
  const call = listPlaybookCalls(source)[index];
  if (call === undefined) return undefined;
  if (call.without.includes(role)) return source;
  const options = blankOut(source).slice(call.pathEnd, call.end);
  const list = /\bwithout:\s*\[([^\]]*?)[\s,]*\]/d.exec(options);
  const listEnd = list?.indices?.[1]?.[1];
  if (listEnd !== undefined)
    return insert(source, call.pathEnd + listEnd, `${list?.[1] === '' ? '' : ', '}${toLiteral(role)}`);
  const option = `without: [${toLiteral(role)}]`;
  if (/^[\s,]*$/.test(options)) return insert(source, call.pathEnd, `, { ${option} }`);
  const opening = /^\s*,\s*\{/.exec(options)?.[0];
  if (opening === undefined || /\bwithout\b|\.\.\./.test(options)) return undefined;
  return insert(source, call.pathEnd + opening.length, ` ${option},`);
}

/** Adds the plays beside the play of the call with this index. */
export function addPlays(source: string, index: number, { lines, areFirst }: PortPlays): string | undefined {
  const code = blankOut(source);
  const { pathEnd = 0 } = listPlaybookCalls(source)[index] ?? {};
  const play = [...code.slice(0, pathEnd).matchAll(/^( *)play\(/gm)].at(-1);
  const parameters = [...code.slice(0, pathEnd).matchAll(/\(\{([\w\s,]*?)[\s,]*\}\)\s*=>\s*\[/dg)].at(-1);
  if (play === undefined || parameters?.indices?.[1] === undefined) return undefined;
  const end = findClosing(code, play.index + play[0].length - 1);
  const rest = /^\),.*\r?\n/.exec(code.slice(end))?.[0];
  if (end < pathEnd || rest === undefined) return undefined;
  // The comments above a play belong to it.
  const comments = /(?<=\n)(?: *\/\/.*\r?\n)*$/.exec(source.slice(0, play.index))?.[0] ?? '';
  const text = `${indent(lines, play[1]?.length).join('\n')}\n`;
  const edited = insert(source, areFirst ? play.index - comments.length : end + rest.length, text);
  const declared = (parameters[1] ?? '').split(',').map((name) => name.trim());
  const missing = ['all', 'group'].filter(
    (name) => new RegExp(`, ${name}\\b`).test(blankOut(text)) && !declared.includes(name),
  );
  return insert(edited, parameters.indices[1][1], missing.map((name) => `, ${name}`).join(''));
}

/** Adds entries to the option `roleVars` of `fromAnsible`, and that option if it is missing. */
export function addRoleVars(source: string, entries: readonly string[]): string | undefined {
  const code = blankOut(source);
  const list = /^( *)roleVars: \[/m.exec(code);
  if (list !== null)
    return insert(source, list.index + list[0].length, `\n${indent(entries, (list[1]?.length ?? 0) + 2).join('\n')}`);
  const [anchor, ...others] = code.matchAll(/^( *)repository\b.*,\s*?\n/gm);
  if (anchor === undefined || others.length > 0 || /\broleVars\b/.test(code)) return undefined;
  const option = [
    '// The vars of each ported role, and the hosts that run it.',
    'roleVars: [',
    ...indent(entries),
    '],',
  ];
  return insert(source, anchor.index + anchor[0].length, `${indent(option, anchor[1]?.length).join('\n')}\n`);
}

/** Imports `roleVars` beside `ansiblePlaybook`. */
export function importRoleVars(source: string): string | undefined {
  const code = blankOut(source);
  const found = /^(import \{[^}]*\bansiblePlaybook\b)[^}]*/m.exec(code);
  if (found?.[1] === undefined) return undefined;
  if (/\broleVars\b/.test(found[0])) return source;
  return /\broleVars\b/.test(code) ? undefined : insert(source, found.index + found[1].length, ', roleVars');
}

/** Returns undefined if the file uses one of the names already. */
export function addImport(source: string, names: readonly string[], path: string): string | undefined {
  const code = blankOut(source);
  const last = [...code.matchAll(/^import\b[^'"]*['"] *['"].*\r?\n/gm)].at(-1);
  if (last === undefined || new RegExp(`\\b(?:${names.join('|')})\\b`).test(code)) return undefined;
  return insert(source, last.index + last[0].length, `${formatImport(names, path)}\n`);
}

export const formatImport = (names: readonly string[], path: string): string =>
  `import { ${names.join(', ')} } from ${toLiteral(path.startsWith('..') ? path : `./${path}`)};`;
