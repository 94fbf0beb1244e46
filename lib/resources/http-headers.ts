import { badInput } from '../core/errors.ts';
import { checkHostData } from '../core/host-data.ts';
import { isSecret, reveal, type Secret } from '../core/secret.ts';

export type HttpHeaders = Readonly<Record<string, string | Secret<string>>>;

/** Returns the lines of the headers, with their secrets revealed. @throws BadInput for an invalid name or value */
export const formatHeaders = (title: string, headers: HttpHeaders): readonly string[] =>
  Object.entries(headers).map(([name, given]) => {
    checkHostData(`${title}: the header ${JSON.stringify(name)}`, given);
    const value = isSecret<string>(given) ? reveal(given) : given;
    if (/^[\w-]+$/.test(name) && typeof value === 'string' && /^[^\r\n]+$/.test(value)) return `${name}: ${value}`;
    throw badInput(`${title}: the header ${JSON.stringify(name)} is not valid`, {
      fix: 'use a name such as Host, and one line as its value',
    });
  });
