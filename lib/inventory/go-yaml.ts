// Helm and kubectl parse YAML 1.1 with sigs.k8s.io/yaml, which gives some unquoted scalars another meaning than YAML 1.2.

import type { Diagnostic } from '../core/errors.ts';

/** Returns the boolean or number that Helm reads for an unquoted scalar, or undefined if it reads neither. */
export function readGoScalar(text: string): boolean | number | undefined {
  if (/^(?:[yY]|[yY]es|YES|[oO]n|ON|[tT]rue|TRUE)$/.test(text)) return true;
  if (/^(?:[nN]|[nN]o|NO|[oO]ff|OFF|[fF]alse|FALSE)$/.test(text)) return false;
  if (!/^(?:[-+\d]|\.\d)/.test(text)) return undefined;
  const digits = text.replaceAll('_', '').replace(/^0b([-+])/, '$10b');
  const unsigned = digits.replace(/^[-+]/, '').replace(/^0(?=[0-7]+$)/, '0o');
  if (!/^(?:0x[\da-f]+|0o[0-7]+|0b[01]+|(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?)$/i.test(unsigned)) return undefined;
  const number = Number(unsigned);
  if (!Number.isFinite(number)) return undefined;
  return digits.startsWith('-') ? -number : number;
}

/** Helm turns a key that is a boolean or number back into a string. It rounds a fraction to single precision. */
export function checkGoKey(text: string): Diagnostic | undefined {
  const value = readGoScalar(text);
  if (value === undefined || (String(value) === text && /^(?:\w+|-\d+|-?\d{1,3}\.\d{1,3})$/.test(text)))
    return undefined;
  const message = `is a key that Helm and kubectl would rename as a ${typeof value}, but konverge keeps it as written`;
  return { message, fix: 'quote the key' };
}

export const keyBeforeMerge: Diagnostic = {
  message: 'is also set by a later <<, which wins in Helm and kubectl but not in konverge',
  fix: 'write one << as the first key of the map',
};

/** Describes a value that Helm reads as `goValue`. The text omits the value, which may be a secret. */
export function describeGoValue(value: unknown, goValue: boolean | number): Diagnostic {
  if (typeof goValue === 'boolean') {
    const message = 'is a boolean for Helm and kubectl, but a string for konverge';
    return { message, fix: 'write true or false, or quote it if it is a string' };
  }
  if (typeof value === 'number') {
    const message = 'has a leading zero, so it is octal for Helm and kubectl, but decimal for konverge';
    return { message, fix: 'write an octal number with 0o, as in 0o644, or remove the zero, or quote it' };
  }
  const message = 'is a number for Helm and kubectl, but a string for konverge';
  return { message, fix: 'write it in decimal digits, or quote it if it is a string' };
}
