import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const dist = fileURLToPath(new URL('../../dist/', import.meta.url));
const built = join(dist, 'built.cjs');
let map: SourceMap | undefined;

/** Rewrites the positions in a V8 stack trace from the bundle to konverge's source files. */
export function mapStackToSources(stack: string): string {
  const [first = '', ...frames] = stack.split(`${built}:`);
  return first + frames.map((text) => text.replace(/^(\d+):(\d+)/, toSourcePosition)).join('');
}

function toSourcePosition(position: string, line: string, column: string): string {
  map ??= new SourceMap(JSON.parse(readFileSync(`${built}.map`, 'utf8')));
  const source = map.findEntry(Number(line) - 1, Number(column) - 1);
  if (!('originalSource' in source)) return `${built}:${position}`;
  return `${join(dist, source.originalSource)}:${source.originalLine + 1}:${source.originalColumn + 1}`;
}
