import { getOwn } from '../../core/objects.ts';
import { invalid, locate, unsupported } from './errors.ts';
import { parseTuple } from './expressions.ts';
import type { Source, Tag } from './lexer.ts';
import { print } from './output.ts';
import type { Body } from './scope.ts';
import { decodeEscapes } from './strings.ts';
import { Tokens } from './tokens.ts';

export type Statements = Readonly<Record<string, (parser: Parser) => Body>>;

interface Block {
  readonly body: Body;
  /** The name of the tag that ended the block. */
  readonly end: string;
}

/** Reads the tags of a template in order. */
export class Parser {
  tokens = new Tokens([], decodeEscapes);
  place: () => string;
  readonly kind: Source['kind'];
  readonly namedBlocks = new Map<string, Body>();
  readonly #statements: Statements;
  readonly #pieces: Iterator<string | Tag, undefined>;

  constructor(source: Source, pieces: readonly (string | Tag)[], statements: Statements) {
    this.#statements = statements;
    this.place = () => source.placeAt(0);
    this.kind = source.kind;
    this.#pieces = pieces.values();
  }

  /** Gives the errors of `run` the place of the current tag. */
  located<Args extends unknown[], T>(run: (...args: Args) => T): (...args: Args) => T {
    const { place } = this;
    return (...args) => locate(place, () => run(...args));
  }

  /** Ends the current tag, and reads up to the name of one of the tags in `ends`. */
  block(...ends: readonly string[]): Block {
    this.tokens.skip(':');
    this.tokens.expect('');
    const opening = this.place;
    const parts: Body[] = [];
    const body: Body = (scope, output) => {
      for (const part of parts) part(scope, output);
    };
    for (let piece = this.#pieces.next().value; piece !== undefined; piece = this.#pieces.next().value) {
      if (typeof piece === 'string') {
        const text = piece;
        parts.push(this.located(print(() => text)));
        continue;
      }
      // In a var, Ansible keeps the backslashes of strings between {{ and }}.
      this.tokens = new Tokens(piece.tokens, this.kind === 'var' && piece.kind === 'output' ? String : decodeEscapes);
      this.place = piece.place;
      if (piece.kind === 'output') parts.push(this.located(print(parseTuple(this.tokens))));
      else {
        const name = this.tokens.name();
        if (ends.includes(name)) return { body, end: name };
        if (/^(?:end|else$|elif$)/.test(name)) invalid(`unexpected ${name}`);
        parts.push((getOwn(this.#statements, name) ?? unsupported(`the tag ${name}`))(this));
      }
      this.tokens.expect('');
    }
    this.place = opening;
    return ends.length === 0 ? { body, end: '' } : invalid(`${ends.at(-1)} is missing`);
  }
}
