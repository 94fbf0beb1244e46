// All modules of a bundle share one `import.meta`, so only its text shows whether the entry module calls `main`. Pure.

import { basename, dirname, parse } from 'node:path';
import { compileFunction } from 'node:vm';

/** The module that calls `main`. It is `unknown` if the file may be a bundle in which an imported module does. */
export type Caller = 'entry' | 'imported' | 'unknown';

/** `import.meta` as a whole, as in `main(import.meta, site)`, but not in `const { url } = import.meta`. */
const metaUse = /\bimport\.meta\b(?!\s*(?:\??\.|\[))(?<!\}\s*=\s*import\.meta|^\s*(?:\/\/|\*).*)/gm;

/** The comment with which a bundler such as esbuild starts each module. The entry module is the last one. */
const moduleComment = /^\/\/(?:#region)? (?:\S+\.[cm]?[jt]sx?|<stdin>)$/gm;

/** Strings, comments, the literal parts of templates, and the exports at the end of a file. */
const textsAndExports =
  /"[^"\n]*"|'[^'\n]*'|\/\/.*|`[^`$]*(?:`|\$\{)|\}[^`$\n]*(?:`|\$\{)|export\s*\{[^}]*\}|export default [\w$]+/g;

const minifiedImport = /\bimport ?[{*][^\n"']*\bfrom["']/;
const importOfRun =
  /\{[^{}]*\brun\b[^{}]*\}\s*(?:from|=\s*await import\()\s*["']konverge["']|["']konverge\/testing["']/;

/** @param text - the JavaScript of `file`, with which the process was started */
export function findCaller(file: string, text: string): Caller {
  const uses = [...text.matchAll(metaUse)].map(({ index }) => index);
  const modules = [...text.matchAll(moduleComment)].map(({ index }) => index);
  const isImported = (use: number): boolean => modules.some((at) => at < use) && modules.some((at) => at > use);
  if (uses.some(isImported)) return uses.every(isImported) ? 'imported' : 'unknown';
  // The code of a module precedes that of its importer.
  return mayBeBundle(file, text) && uses.some((use) => isFollowedByCode(text.slice(use))) ? 'unknown' : 'entry';
}

/** Without module comments, these signs tell a bundle from a playbook that does something after `main`. */
function mayBeBundle(file: string, text: string): boolean {
  if (minifiedImport.test(text)) return true;
  const folder = basename(dirname(file));
  if (folder === 'playbooks') return false;
  const [, namespace] = /\* as (\w+) from ["']konverge["']/.exec(text) ?? [];
  const usesRun = importOfRun.test(text) || (namespace !== undefined && text.includes(`${namespace}.run(`));
  const topLevelCalls = [...text.matchAll(/^(?:await )?[\w$.]+\(import\.meta,/gm)];
  const isNamedAfterPlaybook = ['"', "'"].some((quote) =>
    text.includes(`playbook(${quote}${parse(file).name}${quote}`),
  );
  const isBuilt = ['dist', 'build', 'out'].includes(folder);
  return usesRun || topLevelCalls.length > 1 || (isBuilt && !isNamedAfterPlaybook && usesPlaybookLater(text));
}

/** Whether code after `main` refers to the playbook, as a module that has imported it would. */
function usesPlaybookLater(text: string): boolean {
  const call = /\(import\.meta,\s*([\w$]+)/.exec(text);
  if (call === null) return false;
  const code = text.slice(call.index + call[0].length).replaceAll(textsAndExports, '');
  return code.split(/[^\w$.]+/).some((word) => word.split('.')[0] === call[1]);
}

/** @param text - starts with the arguments of a call */
function isFollowedByCode(text: string): boolean {
  const end = [...text.matchAll(/\)/g)].find(({ index }) => isArgumentList(text.slice(0, index)))?.index ?? 0;
  const [chained] = /^\)\s*\.(?:then|catch|finally)\(/.exec(text.slice(end)) ?? [];
  if (chained !== undefined) return isFollowedByCode(text.slice(end + chained.length));
  return (
    text.slice(end).replaceAll(/\/\/.*|\/\*[^]*?\*\/|export\s*\{[^}]*\}|export default [\w$]+|[\s;)}]/g, '') !== ''
  );
}

/** Asks Node's parser, because the arguments may contain a whole playbook. Nothing is executed. */
function isArgumentList(text: string): boolean {
  try {
    compileFunction(`async () => call(${text.replaceAll('import.meta', 'meta')})`);
    return true;
  } catch {
    return false;
  }
}
