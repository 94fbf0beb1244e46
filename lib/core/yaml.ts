import {
  Composer,
  type CST,
  type Document,
  Lexer,
  type LineCounter,
  type ParseOptions,
  Parser,
  type SchemaOptions,
  YAMLParseError,
} from 'yaml';
import { badInput } from './errors.ts';

/** Nobody writes deeper. Each level takes a part of the stack, and where that ends the whole process may end. */
const deepest = 200;

export type YamlOptions = ParseOptions & SchemaOptions & { readonly merge?: boolean };

/** Every document of the text. What is wrong with one is in its `errors`: nothing is thrown, whatever the text. */
function yamlDocuments(text: string, options: YamlOptions = {}): readonly Document.Parsed[] {
  const composer = new Composer({ version: '1.2', logLevel: 'error', ...options });
  return [...composer.compose(tokensOf(text, options.lineCounter), true, text.length)];
}

/** The only document of the text; a further one is an error of it. */
export function parseYamlDocument(text: string, options: YamlOptions = {}): Document.Parsed {
  const [first, second] = yamlDocuments(text, options);
  if (first === undefined) throw new TypeError('unreachable: a text is at least one document');
  if (second !== undefined) {
    const [start, end] = second.range;
    first.errors.push(new YAMLParseError([start, end], 'MULTIPLE_DOCS', 'there is more than one document'));
  }
  return first;
}

/** The plain value of a document without errors. @throws BadInput for aliases of nothing, of themselves, or of far too much */
export function yamlToValue(document: Document): unknown {
  try {
    const value: unknown = document.toJS();
    // What holds itself is told here, and not by whoever walks through it.
    JSON.stringify(value);
    return value;
  } catch (cause) {
    const why = cause instanceof Error ? (cause.message.split('\n', 1)[0] ?? '') : String(cause);
    throw badInput(`its aliases (*name) cannot be followed: ${why}`, { cause, fix: 'write out what they stand for' });
  }
}

/** What is nested too deeply ends in an error token, before anybody walks into it. */
function* tokensOf(text: string, lineCounter: LineCounter | undefined): Generator<CST.Token> {
  lineCounter?.addNewLine(0);
  const parser = new Parser(lineCounter?.addNewLine);
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme);
    if (parser.stack.length <= deepest) continue;
    const message = `more than ${deepest} levels, one in another`;
    yield { type: 'error', offset: parser.offset, source: '', message };
    return;
  }
  yield* parser.end();
}
