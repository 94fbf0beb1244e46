import { type Document, isMap, isScalar, parseDocument } from 'yaml';
import type { VarPath } from '../../inventory/tree.ts';
import type { Translated } from './translate.ts';

/**
 * A vars file with these settings in it, each with a word on where it comes from; all else that it says stays, but for what
 * is under `cluster`: that is the identity of another cluster.
 */
export function withSettings(text: string, settings: readonly Translated[]): string {
  const document: Document = parseDocument(text);
  // Of a text of comments alone they are all there is; a map needs a place below them.
  if (!isMap(document.contents)) document.contents = document.createNode({});
  if (document.has('cluster')) document.set('cluster', document.createNode({ endpoint: {} }));
  for (const { ours, value, theirs, origin } of settings) {
    const place = origin.file === '' ? '' : `, ${origin.file}${origin.line === undefined ? '' : `:${origin.line}`}`;
    put(document, ours, value, ` ${theirs}${place}`);
  }
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}

function put(document: Document, path: VarPath, value: unknown, comment: string): void {
  const before = document.getIn(path, true);
  const node = document.createNode(value);
  if (isMap(before) && before.items.length > 0 && isMap(node)) {
    for (const { key, value: child } of node.items) put(document, [...path, String(key)], child, comment);
    return;
  }
  if (isScalar(node)) {
    node.comment = comment;
    // As in the other files: without quotes 1.30 would be a number.
    if (typeof value === 'string' && /^[\d.]+$/.test(value)) node.type = 'QUOTE_DOUBLE';
  }
  // Where what is above holds a single value, as an empty one does for a map, it gives way.
  for (let depth = 1; depth < path.length; depth += 1) {
    const above = path.slice(0, depth);
    if (document.hasIn(above) && !isMap(document.getIn(above, true))) document.setIn(above, document.createNode({}));
  }
  document.setIn(path, node);
  const parent = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true);
  if (isMap(parent)) parent.flow = false;
  const pair = isMap(parent) ? parent.items.find(({ key }) => String(key) === path.at(-1)) : undefined;
  if (!isScalar(node) && isScalar(pair?.key)) pair.key.commentBefore = comment;
}
