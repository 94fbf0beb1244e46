import { printable } from './printable.ts';

// XML 1.0 (section 2.2) forbids these characters even as references, and HTML does not need them.
const nonCharacters = /[\ufffe\uffff]/g;
const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Escapes text for an HTML or XML element or quoted attribute. A lone surrogate becomes U+FFFD. */
export function escapeMarkup(text: string): string {
  const wellFormed = Buffer.from(printable(text), 'utf8').toString('utf8').replaceAll(nonCharacters, '');
  return wellFormed.replaceAll(/[&<>"']/g, (char) => entities[char] ?? char);
}
