// Finds the code inside a script that `sh -n` does not parse. It only finds where that code starts and ends: the shells
// judge it.

export interface NestedScript {
  readonly text: string;
  /** `substitution` is the body of `$( )` or of backticks. `text` is a quoted string or here-document, which may be code or data. */
  readonly kind: 'substitution' | 'command' | 'text';
}

interface Scanner {
  readonly text: string;
  position: number;
  readonly found: NestedScript[];
}

interface HereDocument {
  readonly delimiter: string;
  readonly isQuoted: boolean;
}

/** Returns what is directly inside the script. Call it again for the code inside a result. */
export function findNestedScripts(text: string): readonly NestedScript[] {
  const scanner: Scanner = { text, position: 0, found: [] };
  scanCommands(scanner);
  return scanner.found;
}

/** Consumes and returns a match of a sticky pattern at the current position. */
function take(scanner: Scanner, pattern: RegExp): string | undefined {
  pattern.lastIndex = scanner.position;
  const [match] = pattern.exec(scanner.text) ?? [];
  scanner.position += match?.length ?? 0;
  return match;
}

const isAtEnd = ({ text, position }: Scanner): boolean => position >= text.length;

const precedesCommand = /^(?:if|then|else|elif|do|while|until|!|\{)$/;

/** Reads up to and including an unmatched `)`, or to the end. */
function scanCommands(scanner: Scanner): void {
  const open: ('(' | 'case')[] = [];
  const hereDocuments: HereDocument[] = [];
  let words: string[] = [];
  while (!isAtEnd(scanner)) {
    if (take(scanner, /[ \t]+|\\\n|#.*/y) !== undefined) continue;
    if (take(scanner, /<<-?[ \t]*/y) !== undefined) {
      const { source, value } = readWord(scanner);
      hereDocuments.push({ delimiter: value, isQuoted: source !== value });
      continue;
    }
    if (take(scanner, /[<>][&|]?/y) !== undefined) continue;

    const operator = take(scanner, /[\n;&|()]/y);
    if (operator === ')' && open.length === 0) return;
    if (operator === '(') open.push('(');
    if (operator === ')' && open.at(-1) === '(') open.pop();
    if (operator === '\n') for (const document of hereDocuments.splice(0)) scanHereDocument(scanner, document);
    if (operator !== undefined) {
      words = [];
      continue;
    }

    const word = readWord(scanner);
    if (words.length === 0 && word.source === 'case') open.push('case');
    if (words.length === 0 && word.source === 'esac') open.pop();
    recordWord(scanner, word, words);
    if (words.length > 0 || !precedesCommand.test(word.source)) words.push(word.source);
  }
}

interface Word {
  readonly source: string;
  /** Without its quotes and expansions. */
  readonly value: string;
  readonly hasExpansion: boolean;
}

const runsNextWord = /(?:^| )(?:eval|trap|(?:\S*\/)?sh -[a-z]*c)$/;

function recordWord({ found }: Scanner, { source, value, hasExpansion }: Word, before: readonly string[]): void {
  if (source === value) return;
  // systemd turns `$$` in an argument into `$`.
  const command = before.includes('systemd-run') ? value.replaceAll('$$', '$') : value;
  if (!hasExpansion && runsNextWord.test(before.slice(-2).join(' '))) found.push({ text: command, kind: 'command' });
  else if (/\$\(|\n/.test(value))
    found.push({ text: /^\w+=/.test(source) ? value.replace(/^\w+=/, '') : value, kind: 'text' });
}

function readWord(scanner: Scanner): Word {
  const start = scanner.position;
  let [value, hasExpansion, isInQuotes] = ['', false, false];
  while (!isAtEnd(scanner)) {
    if (take(scanner, /"/y) !== undefined) {
      isInQuotes = !isInQuotes;
    } else if (scanExpansion(scanner, isInQuotes)) {
      hasExpansion = true;
    } else {
      const part = take(scanner, isInQuotes ? /\\[$`"\\]|[^][^$`"\\]*/y : /'[^']*'?|\\[^]?|[^ \t\n;&|()<>][\w./-]*/y);
      if (part === undefined) break;
      value += isInQuotes ? part.replace(/^\\([$`"\\])$/, '$1') : part.replace(/^'([^]*)'$|^\\([^])$/, '$1$2');
    }
  }
  return { source: scanner.text.slice(start, scanner.position), value, hasExpansion };
}

/** Reads an expansion, if one starts here. */
function scanExpansion(scanner: Scanner, isInQuotes: boolean): boolean {
  const opener = take(scanner, /\$\(\(|\$\(|\$\{|\$[\w@*#?$!-]|`(?:[^`\\]|\\[^])*`/y);
  if (opener === '$((') scanArithmetic(scanner);
  if (opener === '${') scanParameter(scanner, isInQuotes);
  if (opener === '$(') scanSubstitution(scanner);
  if (opener?.startsWith('`'))
    scanner.found.push({ text: opener.slice(1, -1).replaceAll(/\\([$`\\])/g, '$1'), kind: 'substitution' });
  return opener !== undefined;
}

function scanSubstitution(scanner: Scanner): void {
  const body: Scanner = { ...scanner, found: [] };
  scanCommands(body);
  scanner.found.push({ text: scanner.text.slice(scanner.position, body.position - 1), kind: 'substitution' });
  scanner.position = body.position;
}

function scanArithmetic(scanner: Scanner): void {
  for (let depth = 2; depth > 0 && !isAtEnd(scanner);) {
    const char = scanExpansion(scanner, true) ? undefined : take(scanner, /[^]/y);
    if (char === '(') depth += 1;
    if (char === ')') depth -= 1;
  }
}

function scanParameter(scanner: Scanner, isInQuotes: boolean): void {
  const isPattern = take(scanner, /[\w@*]+[#%]/y) !== undefined;
  const literal = isInQuotes && !isPattern ? /\\?[^]/y : /'[^']*'|\\?[^]/y;
  while (!isAtEnd(scanner) && take(scanner, /\}/y) === undefined) {
    if (take(scanner, /"/y) !== undefined) scanExpansionsUntil(scanner, /"/y);
    else if (!scanExpansion(scanner, isInQuotes)) take(scanner, literal);
  }
}

function scanExpansionsUntil(scanner: Scanner, end: RegExp): void {
  while (!isAtEnd(scanner) && take(scanner, end) === undefined) {
    if (!scanExpansion(scanner, true)) take(scanner, /\\?[^]/y);
  }
}

function scanHereDocument(scanner: Scanner, { delimiter, isQuoted }: HereDocument): void {
  let text = '';
  while (!isAtEnd(scanner)) {
    const line = take(scanner, /[^\n]*\n?/y) ?? '';
    if (line.replaceAll(/^\t+|\n$/g, '') === delimiter) break;
    text += line;
  }
  if (isQuoted) scanner.found.push({ text, kind: 'text' });
  else scanExpansionsUntil({ text, position: 0, found: scanner.found }, /$/y);
}
