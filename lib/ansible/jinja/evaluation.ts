// Gives templates their vars and functions, by the rules of ansible-core 2.17 without `jinja2_native`.

import { getOwn, isObject } from '../../core/objects.ts';
import { isSecret, reveal } from '../../core/secret.ts';
import { warnOfMask } from '../../core/secret-mask.ts';
import { Float, hasJinja, JinjaText, type LookUp } from './data.ts';
import { invalid, JinjaError, locate, unavailable, unsupported } from './errors.ts';
import { finite, repeat } from './format.ts';
import { readHeader } from './lexer.ts';
import { countSteps, withinLimits } from './limits.ts';
import { looksLikeLiteral, parseLiteral } from './literal.ts';
import { buildDict, orElse, range } from './members.ts';
import { type Body, type Environment, Scope } from './scope.ts';
import { compile } from './statements.ts';
import { strip } from './strings.ts';
import { shortName } from './tests.ts';
import {
  type Argument,
  Attributes,
  asInteger,
  asString,
  bindArguments,
  type Callable,
  defined,
  dictOf,
  frozen,
  type Keywords,
  Sequence,
  Undefined,
  type Value,
} from './values.ts';

/** Ansible may define these. Treating one as undefined would make `| default` choose another value than Ansible. */
const providedByAnsible =
  /^(?:ansible_\w+|inventory_(?:hostname|hostname_short|dir|file)|template_(?:host|uid|path|fullpath|destpath|mtime|run_date)|role_(?:names?|path|uuid)|playbook_dir|play_hosts|groups|group_names|hostvars|vars|omit|environment|now|q|query|undef|cycler|joiner|lipsum|self|varargs|kwargs)$/;

const functions: Readonly<Record<string, Callable>> = {
  dict: buildDict,
  namespace: (args, keywords) => {
    const names = buildDict(args, keywords);
    return new Attributes(
      (name) => names.get(name),
      (name, value) => names.set(name, value),
    );
  },
  range: (args, keywords) => {
    const [start, stop, step = 1n] = bindArguments(['', '', ''], args.length === 1 ? [0n, ...args] : args, keywords);
    return new Sequence('view', range(asInteger(start), asInteger(stop), asInteger(step)).map(BigInt));
  },
};

export const loneReference = (text: string): string | undefined => /^\{\{\s*(\w+)\s*\}\}\n?$/.exec(text)?.[1];

export const isRecord = (data: unknown): data is object =>
  isObject(data) && !isSecret(data) && [null, Object.prototype].includes(Object.getPrototypeOf(data));

/** Ansible ends the output with at least as many newlines as the source. */
export function restoreNewlines(output: string, source: string): string {
  const count = (text: string): number => text.length - strip(text, 'end', '\n').length;
  return output + repeat('\n', count(source) - count(output));
}

/** The vars of one host during one evaluation. */
export class Evaluation {
  readonly #lookUp: LookUp;
  readonly #onSecret: () => void;
  readonly #keptStrings = new Set<string>();
  readonly #values = new Map<string, { readonly value: Argument; readonly isKept: boolean } | 'pending'>();

  constructor(lookUp: LookUp, onSecret: () => void) {
    this.#lookUp = lookUp;
    this.#onSecret = onSecret;
  }

  run(body: Body, load: Environment['load']): string[] {
    const environment: Environment = { global: (name) => this.#global(name), load, keptStrings: this.#keptStrings };
    const output: string[] = [];
    body(new Scope(environment, (name) => orElse(this.#variable(name), () => this.#global(name))), output);
    return output;
  }

  /** Converts data to a value, and evaluates the Jinja in it. */
  toValue(data: unknown): Value {
    countSteps();
    if (typeof data === 'string') warnOfMask('a var of a Jinja template', data);
    if (data === null || typeof data === 'string' || typeof data === 'boolean' || typeof data === 'bigint') return data;
    if (typeof data === 'number') return Number.isSafeInteger(data) ? BigInt(data) : finite(data);
    if (data instanceof Float) return finite(data.value);
    if (data instanceof JinjaText)
      return locate(
        () => data.place,
        () => withinLimits(() => this.#evaluate(data)),
      );
    if (isSecret(data)) {
      this.#onSecret();
      return this.toValue(reveal(data));
    }
    if (typeof data === 'function') return new Evaluation((name) => data(name), this.#onSecret).#asDict();
    if (Array.isArray(data)) return frozen(data.map((item) => this.toValue(item)));
    if (!(data instanceof Map) && !isRecord(data)) unsupported('a var that is not plain data');
    const entries: unknown[][] = data instanceof Map ? [...data] : Object.entries(data);
    return frozen(
      dictOf(entries.filter(([, item]) => item !== undefined).map((entry) => entry.map((part) => this.toValue(part)))),
    );
  }

  #asDict(): Attributes {
    const get = (name: string): Argument =>
      orElse(this.#variable(name), () => (providedByAnsible.test(name) ? this.#global(name) : undefined));
    return new Attributes((name) => {
      if (/^(?:items|keys|values)$/.test(name)) unsupported('listing hostvars or facts');
      return name === 'get' ? ([key, fallback = null]) => orElse(get(asString(key)), () => fallback) : get(name);
    });
  }

  #variable(name: string): Argument {
    const known = this.#values.get(name);
    if (known === 'pending') invalid(`${name} refers to itself`);
    if (known !== undefined) {
      if (known.isKept) this.#keptStrings.add(asString(known.value));
      return known.value;
    }
    this.#values.set(name, 'pending');
    let value: Argument;
    try {
      const data = this.#lookUp(name);
      if (typeof data === 'string') this.#keptStrings.delete(data);
      value = data === undefined ? undefined : this.toValue(data);
    } catch (error) {
      // A var that uses an undefined var is itself undefined.
      if (!(error instanceof JinjaError) || error.kind !== 'undefined') throw error;
      value = new Undefined([...error.places, error.message].join(': '));
    }
    this.#values.set(name, { value, isKept: typeof value === 'string' && this.#keptStrings.has(value) });
    return value;
  }

  #global(name: string): Argument {
    if (providedByAnsible.test(name)) unavailable(name);
    return name === 'lookup' ? (args, keywords) => this.#runLookup(args, keywords) : getOwn(functions, name);
  }

  #runLookup([plugin, term, extra]: readonly Value[], keywords: Keywords): Value {
    const source = shortName(asString(plugin));
    if (source !== 'env' && source !== 'vars') unsupported('a lookup other than env and vars');
    if (extra !== undefined) unsupported('a lookup of several names');
    const name = asString(term);
    const [fallback] = bindArguments(['default'], [], keywords);
    const found = source === 'env' ? getOwn(process.env, name) : orElse(this.#variable(name), () => this.#global(name));
    if (source === 'env' && found !== undefined) this.#onSecret();
    const missing = source === 'env' ? '' : new Undefined('the var of the lookup is undefined');
    return defined(orElse(found, () => (fallback === null ? unsupported('default=none') : (fallback ?? missing))));
  }

  #evaluate({ text, place }: JinjaText): Value {
    if (!hasJinja(text)) return text;
    // Only a direct reference keeps a number or none. Every other result is converted to text first.
    const name = loneReference(text);
    const target = name === undefined ? undefined : this.#lookUp(name);
    const plain = isSecret(target) ? reveal(target) : target;
    if (plain === null || plain instanceof Float || ['number', 'bigint', 'boolean'].includes(typeof plain))
      return this.toValue(target);
    const source = { text: text.replaceAll(/\r\n?/g, '\n'), placeAt: () => place, isVar: true };
    const { syntax, start } = readHeader(source.text);
    const parts = this.run(compile(source, syntax, start), () => unsupported('include or import in a var'));
    const output = parts.join('');
    const isKept = parts.length === 1 && this.#keptStrings.has(output);
    const value = !isKept && looksLikeLiteral(output) ? parseLiteral(output) : output;
    return typeof value === 'string' ? restoreNewlines(value, text) : deepFrozen(value);
  }
}

function deepFrozen(value: Value): Value {
  if (Array.isArray(value) || value instanceof Map) for (const item of value.values()) deepFrozen(item);
  return frozen(value);
}
