// The function `lookup`.

import { dirname } from 'node:path';
import { getOwn } from '../../core/objects.ts';
import type { LookupFile, LookupFiles } from './data.ts';
import { invalid, unsupported } from './errors.ts';
import { countCharacters } from './limits.ts';
import { orElse } from './members.ts';
import type { Names } from './scope.ts';
import { strip } from './strings.ts';
import { shortName } from './tests.ts';
import {
  type Argument,
  asString,
  bindArguments,
  type Callable,
  defined,
  type Keywords,
  Undefined,
  type Value,
} from './values.ts';

export interface LookupContext {
  readonly variable: Names;
  readonly onSecret: () => void;
  /** Present in the vars of an inventory. */
  readonly files?: LookupFiles | undefined;
  /** Evaluates Jinja in the name of a file, as in `lookup('file', '{{ playbook_dir }}/key')`. */
  readonly evaluateName: (name: string) => Value;
  /** Renders a template. `include` returns the templates that it names. */
  readonly render: (template: LookupFile, include: (name: string) => LookupFile | undefined) => Value;
}

type Lookup = (term: string, keywords: Keywords, context: LookupContext) => Value;

function orDefault(found: Argument, keywords: Keywords, missing: Value): Value {
  const [fallback] = bindArguments(['default'], [], keywords);
  return defined(orElse(found, () => (fallback === null ? unsupported('default=none') : (fallback ?? missing))));
}

function useFile(file: LookupFile | undefined, { onSecret }: LookupContext): LookupFile | undefined {
  if (file?.isSecret === true) onSecret();
  countCharacters(file?.text.length ?? 0);
  return file;
}

/** Returns undefined for a missing file if the argument `errors` allows that. */
function findFile(
  folder: 'files' | 'templates',
  term: string,
  errors: Argument,
  context: LookupContext,
): LookupFile | undefined {
  const files = context.files ?? unsupported('a lookup of a file outside the vars of an inventory');
  const file = useFile(files.find(asString(context.evaluateName(term)), folder), context);
  if (file !== undefined || errors === 'ignore' || errors === 'warn') return file;
  return invalid(`the file of the lookup does not exist; a relative path starts in ${files.base} or its ${folder}/`);
}

const lookups: Readonly<Record<string, Lookup>> = {
  env(name, keywords, { onSecret }) {
    const found = getOwn(process.env, name);
    if (found !== undefined) onSecret();
    return orDefault(found, keywords, '');
  },
  file(term, keywords, context) {
    const [errors, atStart = false, atEnd = true] = bindArguments(['errors', 'lstrip', 'rstrip'], [], keywords);
    if (typeof atStart !== 'boolean' || typeof atEnd !== 'boolean') unsupported('lstrip or rstrip that is no boolean');
    const text = findFile('files', term, errors, context)?.text;
    if (text === undefined) return null;
    const rest = atStart ? strip(text, 'start') : text;
    return atEnd ? strip(rest, 'end') : rest;
  },
  template(term, keywords, context) {
    const [errors] = bindArguments(['errors'], [], keywords);
    const file = findFile('templates', term, errors, context);
    if (file === undefined) return null;
    return context.render(file, (name) => {
      if (name.split('/').includes('..')) invalid('the name of an included template must not contain ..');
      return useFile(context.files?.find(`./${name}`, 'templates', dirname(file.path)), context);
    });
  },
  vars: (name, keywords, { variable }) =>
    orDefault(variable(name), keywords, new Undefined('the var of the lookup is undefined')),
};

export const createLookup =
  (context: LookupContext): Callable =>
  ([plugin, term, extra], keywords) => {
    const lookup =
      getOwn(lookups, shortName(asString(plugin))) ?? unsupported('a lookup other than env, file, template and vars');
    if (extra !== undefined) unsupported('a lookup of several names');
    return lookup(asString(term), keywords, context);
  };
