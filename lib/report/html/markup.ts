import { escapeMarkup } from '../escape.ts';

const brand: unique symbol = Symbol('markup');

/** HTML in which every interpolated value is escaped. Only `html` creates it. */
export interface Markup {
  readonly text: string;
  readonly [brand]: true;
}

export type Value = string | number | Markup | readonly Markup[] | undefined;

/** Escapes strings and numbers, inserts markup as is, concatenates arrays and omits undefined. */
export function html(parts: TemplateStringsArray, ...values: readonly Value[]): Markup {
  const text = parts.map((part, i) => part + render(values[i])).join('');
  return { text, [brand]: true };
}

function render(value: Value): string {
  if (value === undefined) return '';
  if (typeof value === 'string' || typeof value === 'number') return escapeMarkup(String(value));
  if ('text' in value) return value.text;
  return value.map((item) => item.text).join('');
}
