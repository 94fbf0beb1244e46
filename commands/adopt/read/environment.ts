import { type Found, mayBeSecret, suggested, unmanaged } from '../findings.ts';

/** Reads an environment variable of `program` into the map at `path`, unless that could put a secret into the project. */
export const readVariable = (
  program: string,
  path: readonly string[],
  name: string,
  value: string,
): readonly Found[] =>
  mayBeSecret(name, value)
    ? unmanaged(`the variable ${name} of ${program} is not in ${path.join('.')}, because it may be secret`)
    : suggested([...path, name], value);
