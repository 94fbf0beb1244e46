// Applies the checks of characters.ts to YAML.

import { type Scalar, visit } from 'yaml';
import { explainSyntaxError, findConfusingCharacter } from './characters.ts';
import type { Diagnostic } from './errors.ts';
import { lineAt } from './text.ts';
import { parseYamlDocument } from './yaml.ts';

export interface LineDiagnostic extends Diagnostic {
  readonly line: number;
}

/** Checks a scalar as it is written in the document `text`, so that an escape such as "\u00A0" is accepted. */
export function checkScalarCharacters({ range, type }: Scalar, text: string): Diagnostic | undefined {
  const source = text.slice(range?.[0], range?.[1]);
  const isQuoted = type === 'QUOTE_SINGLE' || type === 'QUOTE_DOUBLE';
  const style = type === 'PLAIN' ? 'plain' : 'block';
  return isQuoted ? findConfusingCharacter(source.slice(1, -1), 'quoted') : findConfusingCharacter(source, style);
}

/** Finds the first character in YAML documents that changes a key or value, or that causes a syntax error. */
export function findYamlCharacter(text: string): LineDiagnostic | undefined {
  let offset = 0;
  for (const part of text.split(/^(?=---\s)/m)) {
    // A CustomResourceDefinition is generated, mostly prose, and slow to parse.
    const isSkipped = !/[^\t\n -~]/.test(part) || /^kind: CustomResourceDefinition$/m.test(part);
    const found = isSkipped ? undefined : findInDocument(part);
    if (found !== undefined) return { ...found, line: lineAt(text, offset) + found.line - 1 };
    offset += part.length;
  }
  return undefined;
}

function findInDocument(text: string): LineDiagnostic | undefined {
  const document = parseYamlDocument(text, { uniqueKeys: false });
  const [error] = document.errors.toSorted((a, b) => a.pos[0] - b.pos[0]);
  if (error !== undefined) {
    const line = lineAt(text, error.pos[0]);
    const cause = explainSyntaxError(text.split('\n')[line - 1] ?? '');
    return cause && { ...cause, line };
  }
  let result: LineDiagnostic | undefined;
  visit(document, {
    Scalar(_, node) {
      const found = checkScalarCharacters(node, text);
      result = found && { ...found, line: lineAt(text, node.range?.[0] ?? 0) };
      return found === undefined ? undefined : visit.BREAK;
    },
  });
  return result;
}
