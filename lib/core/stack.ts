import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const dist = fileURLToPath(new URL('../../dist/', import.meta.url));
const built = join(dist, 'built.cjs');
let map: SourceMap | undefined;

/** A stack of V8's that names the lines of konverge's sources, where it runs from the one file that they were built into. */
export function mapStackToSources(stack: string): string {
  const [first = '', ...places] = stack.split(`${built}:`);
  return first + places.map((text) => text.replace(/^(\d+):(\d+)/, sourceAt)).join('');
}

function sourceAt(place: string, line: string, column: string): string {
  map ??= new SourceMap(JSON.parse(readFileSync(`${built}.map`, 'utf8')));
  const source = map.findEntry(Number(line) - 1, Number(column) - 1);
  if (!('originalSource' in source)) return `${built}:${place}`;
  return `${join(dist, source.originalSource)}:${source.originalLine + 1}:${source.originalColumn + 1}`;
}
