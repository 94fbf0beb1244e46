// Finds the statements and pipelines of a script (POSIX XCU 2.9, and the common syntax of bash). It checks nothing else.

export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Pipeline extends Span {
  /** The position of each `|`. */
  readonly bars: readonly number[];
  readonly lastMember: Span;
}

export interface Outline {
  /** Where each statement of the top level starts. */
  readonly statements: readonly number[];
  /** The pipelines with several members, except for those that run in the background. */
  readonly pipelines: readonly Pipeline[];
  /** The simple commands. */
  readonly commands: readonly Span[];
  readonly substitutions: readonly Substitution[];
  /** Whether it has a compound command, such as a loop or a function. */
  readonly hasCompound: boolean;
  readonly hasFunction: boolean;
}

/** The content of `$(…)`, of backticks, or of bash's `<(…)`. */
export interface Substitution {
  readonly start: number;
  /** Set if it is one statement without a compound command. */
  readonly isSimple: boolean;
}

interface Findings {
  readonly pipelines: Pipeline[];
  readonly commands: Span[];
  readonly substitutions: Substitution[];
  compounds: number;
  hasFunction: boolean;
}

interface Parser {
  readonly text: string;
  at: number;
  /** The here-documents that start at the next newline. */
  readonly hereDocuments: { readonly delimiter: string; readonly stripsTabs: boolean }[];
  readonly found: Findings;
}

class UnknownSyntax extends Error {}

/** Returns undefined for a syntax error, and for syntax that it does not know. */
export function outlineOf(text: string): Outline | undefined {
  const parser: Parser = {
    text,
    at: 0,
    hereDocuments: [],
    found: { pipelines: [], commands: [], substitutions: [], compounds: 0, hasFunction: false },
  };
  try {
    const statements = parseList(parser);
    expect(parser, /$/y);
    const { compounds, ...found } = parser.found;
    return { ...found, statements, hasCompound: compounds > 0 };
  } catch (error) {
    if (error instanceof UnknownSyntax) return undefined;
    throw error;
  }
}

function peek({ text, at }: Parser, pattern: RegExp): string | undefined {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0];
}

function take(parser: Parser, pattern: RegExp): string | undefined {
  const token = peek(parser, pattern);
  parser.at += token?.length ?? 0;
  return token;
}

function expect(parser: Parser, pattern: RegExp): string {
  const token = take(parser, pattern);
  if (token === undefined) throw new UnknownSyntax();
  return token;
}

const keywords = (words: string): RegExp => new RegExp(String.raw`(?:${words})(?=[\s;&|()<>]|$)`, 'y');
const opener = keywords(String.raw`if|while|until|for|select|case|function|\{|\[\[`);
const closer = keywords(String.raw`then|elif|else|fi|do|done|esac|\}`);
const [negation, inKeyword, esacKeyword, testEnd] = [keywords('!'), keywords('in'), keywords('esac'), keywords(']]')];

const blanks = /(?:[ \t]|\\\n)*(?:#[^\n]*)?/y;
const wordStart = /[^ \t\n;&|()<>]|[<>]\(/y;
const caseEnd = /;;&?|;&/y;

function skipLines(parser: Parser): void {
  take(parser, blanks);
  while (take(parser, /\n/y)) {
    for (const { delimiter, stripsTabs } of parser.hereDocuments.splice(0)) {
      let line: string;
      do line = expect(parser, /[^\n]*\n|[^\n]+/y).replace('\n', '');
      while ((stripsTabs ? line.replace(/^\t+/, '') : line) !== delimiter);
    }
    take(parser, blanks);
  }
}

/** Reads statements up to whatever ends the construct around them, and returns where they start. */
function parseList(parser: Parser): readonly number[] {
  const starts: number[] = [];
  for (;;) {
    skipLines(parser);
    if ((peek(parser, /$|\)/y) ?? peek(parser, caseEnd) ?? peek(parser, closer)) !== undefined) return starts;
    starts.push(parser.at);

    const pipelines: Pipeline[] = [];
    do pipelines.push(parsePipeline(parser));
    while (take(parser, /&&|\|\|/y));
    if (take(parser, /&|;(?![;&])/y) !== '&')
      parser.found.pipelines.push(...pipelines.filter(({ bars }) => bars.length > 0));
  }
}

function parsePipeline(parser: Parser): Pipeline {
  skipLines(parser);
  take(parser, negation);
  const first = parseCommand(parser);
  const bars: number[] = [];
  let lastMember = first;
  while (take(parser, /\|(?!\|)/y)) {
    bars.push(parser.at - 1);
    lastMember = parseCommand(parser);
  }
  return { start: first.start, end: lastMember.end, bars, lastMember };
}

/** Also skips the blanks after it, which are no part of the span. */
function parseCommand(parser: Parser): Span {
  skipLines(parser);
  const start = parser.at;
  const isCompound = parseCompound(parser);
  for (;;) {
    const end = parser.at;
    take(parser, blanks);
    if (parseRedirection(parser)) continue;
    if (isCompound || !peek(parser, wordStart)) {
      if (end === start) throw new UnknownSyntax();
      if (!isCompound) parser.found.commands.push({ start, end });
      return { start, end };
    }
    parseWord(parser);
    if (end === start && take(parser, functionParentheses)) return { start, end: parseFunctionBody(parser).end };
  }
}

const functionParentheses = /[ \t]*\([ \t]*\)/y;

function parseRedirection(parser: Parser): boolean {
  const operator = take(parser, /&>>?|\d*(?:<<[<-]?|<[&>]|>[&>|]|[<>](?!\())/y);
  if (operator === undefined) return false;
  const target = parseWord(parser);
  if (/^\d*<<-?$/.test(operator))
    parser.hereDocuments.push({ delimiter: target.replaceAll(/['"\\]/g, ''), stripsTabs: operator.endsWith('-') });
  return true;
}

function parseCompound(parser: Parser): boolean {
  if (skipArithmetic(parser)) return true;
  const keyword = take(parser, /\(/y) ?? take(parser, opener);
  if (keyword === undefined) return false;

  parser.found.compounds += 1;
  if (keyword === '(') {
    parseList(parser);
    expect(parser, /\)/y);
  } else if (keyword === 'case') parseCase(parser);
  else if (keyword === '[[') skipWordsUntil(parser, testEnd);
  else if (keyword === 'function') parseFunction(parser);
  else {
    if (keyword === 'for' || keyword === 'select') parseLoopHeader(parser);
    do parseList(parser);
    while (!['fi', 'done', '}'].includes(expect(parser, closer)));
  }
  return true;
}

function parseSubstitution(parser: Parser, end: RegExp): void {
  const { found, at: start } = parser;
  const { compounds } = found;
  const inner = { ...parser, hereDocuments: [] };
  const statements = parseList(inner);
  expect(inner, end);
  found.substitutions.push({ start, isSimple: statements.length <= 1 && found.compounds === compounds });
  parser.at = inner.at;
}

function parseFunction(parser: Parser): void {
  parseWord(parser);
  take(parser, functionParentheses);
  parser.at = parseFunctionBody(parser).end;
}

function parseFunctionBody(parser: Parser): Span {
  parser.found.hasFunction = true;
  return parseCommand(parser);
}

function parseLoopHeader(parser: Parser): void {
  take(parser, blanks);
  if (!skipArithmetic(parser)) parseWord(parser);
  skipLines(parser);
  if (take(parser, inKeyword)) while (take(parser, blanks) !== undefined && peek(parser, wordStart)) parseWord(parser);
  take(parser, /;/y);
}

function parseCase(parser: Parser): void {
  parseWord(parser);
  skipLines(parser);
  expect(parser, inKeyword);
  for (skipLines(parser); !take(parser, esacKeyword); skipLines(parser)) {
    skipWordsUntil(parser, /\)/y);
    parseList(parser);
    take(parser, caseEnd);
  }
}

/** For patterns, arrays and `[[ … ]]`, where operators separate no commands. */
function skipWordsUntil(parser: Parser, end: RegExp): void {
  for (skipLines(parser); !take(parser, end); skipLines(parser)) if (!take(parser, /[&|()<>]/y)) parseWord(parser);
}

/** Skips `((…))`, unless it starts with two subshells. */
function skipArithmetic(parser: Parser): boolean {
  const { text, at } = parser;
  if (!text.startsWith('((', at)) return false;
  let end = at + 2;
  for (let depth = 1; depth > 0 && end < text.length; end++)
    depth += Number(text[end] === '(') - Number(text[end] === ')');
  if (text[end] !== ')') return false;
  parser.at = end + 1;
  return true;
}

function parseWord(parser: Parser): string {
  take(parser, blanks);
  const start = parser.at;
  if (!peek(parser, wordStart)) throw new UnknownSyntax();
  while (peek(parser, wordStart)) {
    if (take(parser, /[<>]\(/y)) parseSubstitution(parser, /\)/y);
    // An array, or an extended pattern.
    else if (take(parser, /[=?*+@!]\(/y)) skipWordsUntil(parser, /\)/y);
    else parsePart(parser, false);
  }
  return parser.text.slice(start, parser.at);
}

/** Reads a character, a quoted string or an expansion. */
function parsePart(parser: Parser, isInDoubleQuotes: boolean): void {
  // Shells disagree on where `$'…\'…'` ends.
  if (!isInDoubleQuotes && peek(parser, /\$'[^']*\\'/y)) throw new UnknownSyntax();
  const token = expect(parser, /\\[^]|\$[$?*@!{]|\$(?=\()|[^]/y);
  if (token === "'" && !isInDoubleQuotes) expect(parser, /[^']*'/y);
  else if (token === '"') while (!take(parser, /"/y)) parsePart(parser, true);
  else if (token === '`') parseBackticks(parser);
  else if (token === '${') {
    // In a pattern, single quotes keep their meaning between double quotes.
    const isQuoted = isInDoubleQuotes && !peek(parser, /[\w@*]+[#%]/y);
    while (!take(parser, /\}/y)) parsePart(parser, isQuoted);
  } else if (token === '$' && peek(parser, /\(/y) && !skipArithmetic(parser)) {
    parser.at += 1;
    parseSubstitution(parser, /\)/y);
  }
}

/** The shell removes backslashes before it parses the content, so positions would no longer match. */
function parseBackticks(parser: Parser): void {
  const start = parser.at;
  const content = expect(parser, /(?:[^`\\]|\\[^])*`/y);
  if (!/\\[$`\\"]/.test(content))
    parseSubstitution({ ...parser, text: parser.text.slice(0, parser.at - 1), at: start }, /$/y);
  else if (content.includes('|')) throw new UnknownSyntax();
}
