// Turns names, values and text into TypeScript.

import { inspect } from 'node:util';
import { toPortName } from '../../lib/ansible/steps/ported-tags.ts';

export interface PortNames {
  /** The name in `defineRole`. */
  readonly name: string;
  /** The exports. Their suffixes keep them apart from keywords, and from resources such as `git`. */
  readonly role: string;
  readonly vars: string;
}

export function toPortNames(ansibleRole: string): PortNames {
  const name = toPortName(ansibleRole);
  const stem = name.replaceAll(/-(.?)/g, (_, letter: string) => letter.toUpperCase()).replace(/^\d/, 'role$&');
  return { name, role: `${stem}Role`, vars: `${stem}Vars` };
}

export const toLiteral = (value: unknown): string =>
  inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: 100 });

export const toList = (texts: readonly string[]): string => texts.map(toLiteral).join(', ');

export const toKey = (name: string): string => (/^[A-Za-z_]\w*$/.test(name) ? name : toLiteral(name));

/** Splits at everything that ends a comment in JavaScript. */
export const toComment = (text: string): readonly string[] =>
  text.split(/\r\n|[\n\r\u2028\u2029]/).map((line) => `// ${line}`.trimEnd());

export const indent = (lines: readonly string[], width = 2): readonly string[] =>
  lines.flatMap((line) => line.split('\n')).map((line) => (line === '' ? '' : ' '.repeat(width) + line));
