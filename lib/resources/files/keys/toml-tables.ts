// Finds the positions of the tables and keys of a TOML file.

import { type AST, ParseError, parseTOML } from 'toml-eslint-parser';
import { UneditableText } from './data.ts';
import type { Span } from './splice.ts';

/** A number is a position in an array of tables. */
export type TablePath = readonly (string | number)[];

export interface Entry {
  readonly path: TablePath;
  readonly node: AST.TOMLKeyValue;
}

export interface Table {
  readonly path: TablePath;
  readonly node: AST.TOMLTopLevelTable | AST.TOMLTable | AST.TOMLInlineTable;
  readonly entries: readonly Entry[];
}

/** Lists the top level, the tables with a header and the inline tables outside of arrays, in the order of the text. */
export function listTables(text: string): readonly Table[] {
  const list = (node: Table['node'], path: TablePath): readonly Table[] => {
    const body: readonly AST.TOMLNode[] = node.body;
    const entries = body
      .filter((item) => item.type === 'TOMLKeyValue')
      .map((item) => ({
        node: item,
        path: [...path, ...item.key.keys.map((key) => (key.type === 'TOMLBare' ? key.name : key.value))],
      }));
    const inline = entries.flatMap((entry) =>
      entry.node.value.type === 'TOMLInlineTable' ? list(entry.node.value, entry.path) : [],
    );
    const headed = body.flatMap((item) => (item.type === 'TOMLTable' ? list(item, item.resolvedKey) : []));
    return [{ path, node, entries }, ...inline, ...headed];
  };
  try {
    return list(parseTOML(text, { tomlVersion: '1.1' }).body[0], []);
  } catch (error) {
    // Its message may quote the file.
    if (error instanceof ParseError) throw new UneditableText(`is not valid TOML in line ${error.lineNumber}`);
    throw error;
  }
}

export const spanOf = ({ range: [start, end] }: AST.TOMLNode): Span => ({ start, end });

/** Identifies a path in a map. All items of an array of tables have the same id. */
export const idOf = (path: TablePath): string => JSON.stringify(path.filter((key) => typeof key === 'string'));
