import { fileURLToPath } from 'node:url';
import { readTextFile } from '../core/input-file.ts';
import { requireText } from '../core/text.ts';
import { findQuotingContexts } from './quoting-context.ts';
import { type Script, verbatimScript } from './sh.ts';

/**
 * Returns a function that gives the script in one of konverge's `.sh` files, without its comment lines. The file is read
 * at the first call. It only defines functions, so values reach it as their arguments, which `sh` quotes.
 *
 * ```ts
 * const defineGreet = shellFile(new URL('./greet.sh', import.meta.url));
 * const greet = (name: string): Script => sh`${defineGreet()}
 * greet ${name}`;
 * ```
 */
export function shellFile(url: URL): () => Script {
  let script: Script | undefined;
  return () => (script ??= readScript(fileURLToPath(url)));
}

const readScript = (path: string): Script =>
  verbatimScript(removeCommentLines(requireText(path, readTextFile(path))).trim());

/** A line that starts with `#` stays if it belongs to a quoted string or a here-document. */
function removeCommentLines(source: string): string {
  // Each part but the last ends with the `#` of such a line, so the context after it tells a comment from data.
  const contexts = findQuotingContexts(source.split(/(?<=^[ \t]*#)/m));
  let index = 0;
  return source.replaceAll(/^[ \t]*#.*\n?/gm, (line) => (contexts[index++]?.kind === 'comment' ? '' : line));
}
