import {
  Composer,
  type CST,
  type Document,
  type DocumentOptions,
  Lexer,
  type LineCounter,
  type ParseOptions,
  Parser,
  type SchemaOptions,
  YAMLParseError,
} from 'yaml';
import { badInput, errorMessage } from './errors.ts';

/** Each nesting level uses stack space, and a stack overflow can crash the process. */
const maxDepth = 200;
/** A word or separator takes up to 1 kB of memory. A line of vars has about four. */
const maxSeparators = 1_000_000;
/** Limits how often aliases repeat a value. The library's default of 100 is too low for ordinary files. */
const maxAliasCount = 10_000;
const tooDeep = `nested more than ${maxDepth} levels deep`;
const tooLarge = `has more than the limit of ${maxSeparators} words and separators`;

type YamlOptions = ParseOptions & SchemaOptions & DocumentOptions & { readonly merge?: boolean };

/** Parses a single document. Never throws: problems, including a second document, are in its `errors`. */
export function parseYamlDocument(text: string, options: YamlOptions = {}): Document.Parsed {
  const composer = new Composer({ version: '1.2', logLevel: 'error', ...options });
  const [first, second] = composer.compose(tokenize(text, options.lineCounter), true, text.length);
  if (first === undefined) throw new TypeError('internal error: the YAML composer returned no document');
  if (second !== undefined) {
    const [start, end] = second.range;
    first.errors.push(new YAMLParseError([start, end], 'MULTIPLE_DOCS', 'there is more than one document'));
  }
  return first;
}

/** Whether the document exceeds the limit of nesting or size, as opposed to being invalid. */
export const isLimitError = ({ message }: { readonly message: string }): boolean =>
  message === tooDeep || message === tooLarge;

/** Converts a document without errors to plain data. @throws BadInput for unresolved, circular or excessive aliases */
export function yamlToValue(document: Document): unknown {
  try {
    const value: unknown = document.toJS({ maxAliasCount });
    // Detects circular aliases here, before other code recurses into them.
    JSON.stringify(value);
    return value;
  } catch (cause) {
    const [reason] = errorMessage(cause).split('\n', 1);
    throw badInput(`cannot resolve YAML aliases (*name): ${reason}`, {
      cause,
      fix: 'replace the aliases with their values',
    });
  }
}

/** Yields the tokens of `text`, ending with an error token if it exceeds a limit. */
function* tokenize(text: string, lineCounter: LineCounter | undefined): Generator<CST.Token> {
  lineCounter?.addNewLine(0);
  if (isTooLarge(text)) {
    yield { type: 'error', offset: 0, source: '', message: tooLarge };
    return;
  }
  const parser = new Parser(lineCounter?.addNewLine);
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme);
    if (parser.stack.length <= maxDepth) continue;
    yield { type: 'error', offset: parser.offset, source: '', message: tooDeep };
    return;
  }
  yield* parser.end();
}

/** Counts before parsing, which would take many seconds to reach the limit. */
function isTooLarge(text: string): boolean {
  if (text.length <= maxSeparators) return false;
  const separator = /[ \t]+|[\n,[\]{}"']/g;
  let count = 0;
  while (count <= maxSeparators && separator.test(text)) count += 1;
  return count > maxSeparators;
}
