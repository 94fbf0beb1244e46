// The inputs of Jinja that plain data cannot express. Importing this file does not load the evaluator.

/**
 * Returns a var, or undefined if it is not set. A var is plain data that may also contain secrets, bigints, Maps (for
 * keys that are numbers or look like them), the classes below, and a `LookUp` for a dict that is read on demand, such
 * as `hostvars`. A plain string is never evaluated.
 */
export type LookUp = (name: string) => unknown;

export const hasJinja = (text: string): boolean => /\{[{%#]/.test(text);

/** A string of a var that is evaluated when the var is read. */
export class JinjaText {
  readonly text: string;
  /** Where it was written, as `file:line`. */
  readonly place: string;

  constructor(text: string, place: string) {
    this.text = text;
    this.place = place;
  }
}

/** A number that prints as `1.0` and not as `1`. */
export class Float {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}
