// Gives templates their vars and functions. The older rules are those without `jinja2_native`.

import { getOwn, isObject } from '../../core/objects.ts';
import { isSecret, reveal } from '../../core/secret.ts';
import { assertNoMask } from '../../core/secret-mask.ts';
import { lineAt } from '../../core/text.ts';
import {
  Float,
  hasJinja,
  JinjaText,
  LazyDict,
  type LookUp,
  type LookupFile,
  type LookupFiles,
  notSet,
} from './data.ts';
import { invalid, locate, unavailable, unsupported } from './errors.ts';
import { finite } from './format.ts';
import { readHeader, type Source } from './lexer.ts';
import { countSteps, withinLimits } from './limits.ts';
import { looksLikeLiteral, parseLiteral } from './literal.ts';
import { createLookup } from './lookups.ts';
import { buildDict, getMember, orElse, range } from './members.ts';
import { concat, restoreNewlines } from './output.ts';
import { isNative } from './rules.ts';
import { type Body, type Environment, type Names, Scope } from './scope.ts';
import { compile } from './statements.ts';
import { catchUndefined } from './undefined.ts';
import {
  type Argument,
  Attributes,
  asInteger,
  asString,
  bindArguments,
  type Callable,
  dictOf,
  frozen,
  Sequence,
  type Value,
} from './values.ts';

/** Ansible may define these. Treating one as undefined would make `| default` choose another value than Ansible. */
const providedByAnsible =
  /^(?:ansible_\w+|inventory_(?:hostname|hostname_short|dir|file)|template_(?:host|uid|path|fullpath|destpath|mtime|run_date)|role_(?:names?|path|uuid)|playbook_dir|play_hosts|groups|group_names|hostvars|vars|omit|environment|now|q|query|undef|cycler|joiner|lipsum|self|varargs|kwargs)$/;

const functions: Readonly<Record<string, Callable>> = {
  dict: buildDict,
  namespace: (args, keywords) => {
    const names = buildDict(args, keywords);
    return new Attributes((name) => names.get(name), { set: (name, value) => names.set(name, value) });
  },
  range: (args, keywords) => {
    const [start, stop, step = 1n] = bindArguments(['', '', ''], args.length === 1 ? [0n, ...args] : args, keywords);
    return new Sequence('view', range(asInteger(start), asInteger(stop), asInteger(step)).map(BigInt));
  },
};

export const loneReference = (text: string): string | undefined => /^\{\{\s*(\w+)\s*\}\}\n?$/.exec(text)?.[1];

export const isRecord = (data: unknown): data is object =>
  isObject(data) && !isSecret(data) && [null, Object.prototype].includes(Object.getPrototypeOf(data));

const normalizeNewlines = (text: string): string => text.replaceAll(/\r\n?/g, '\n');

function toSource({ path, text }: LookupFile): Source {
  const normalized = normalizeNewlines(text);
  return { text: normalized, placeAt: (offset) => `${path}:${lineAt(normalized, offset)}`, kind: 'lookup' };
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

  /** Runs a template file, and returns the parts of its output. */
  run(body: Body, load: Environment['load']): Value[] {
    return this.#run(body, { load, isVar: false, global: (name) => this.#global(name) });
  }

  #run(body: Body, environment: Omit<Environment, 'keptStrings'>): Value[] {
    const output: Value[] = [];
    const names: Names = (name) => orElse(this.#variable(name), () => environment.global(name));
    body(new Scope({ ...environment, keptStrings: this.#keptStrings }, names), output);
    return output;
  }

  /** Converts data to a value, and evaluates the Jinja in it. */
  toValue(data: unknown): Value {
    countSteps();
    if (typeof data === 'string') assertNoMask('a var of a Jinja template', data);
    if (data === null || typeof data === 'string' || typeof data === 'boolean' || typeof data === 'bigint') return data;
    if (typeof data === 'number') return Number.isSafeInteger(data) ? BigInt(data) : finite(data);
    if (data instanceof Float) return finite(data.value);
    if (data instanceof JinjaText)
      return locate(
        () => data.place,
        () => withinLimits(() => this.#evaluateVar(data)),
      );
    if (isSecret(data)) {
      this.#onSecret();
      return this.toValue(reveal(data));
    }
    if (typeof data === 'function') return new Evaluation((name) => data(name), this.#onSecret).#asDict();
    if (data instanceof LazyDict) return new Evaluation(data.get, this.#onSecret).#asDict(data.keys);
    return frozen(this.#toCollection(data));
  }

  #toCollection(data: unknown): Value {
    // Since 2.19, an item that uses an undefined var does not make the other items undefined.
    const toItem = (item: unknown): Value =>
      isNative() ? catchUndefined(() => this.toValue(item)) : this.toValue(item);
    if (Array.isArray(data)) return data.map(toItem);
    if (!(data instanceof Map) && !isRecord(data)) unsupported('a var that is not plain data');
    const entries: unknown[][] = data instanceof Map ? [...data] : Object.entries(data);
    return dictOf(entries.filter(([, item]) => item !== undefined).map((entry) => entry.map(toItem)));
  }

  #asDict(keys?: LazyDict['keys']): Attributes {
    const get = (name: string): Argument =>
      orElse(this.#variable(name), () => (providedByAnsible.test(name) ? this.#global(name) : undefined));
    const getAttribute = (name: string): Argument => {
      if (name === 'get') return ([key, fallback = null]) => orElse(get(asString(key)), () => fallback);
      if (!/^(?:items|keys|values)$/.test(name)) return get(name);
      const listed = keys?.() ?? unsupported('listing the vars or facts of a host');
      return getMember(dictOf(listed.map((key) => [key, get(key) ?? null])), name, name, 'attribute');
    };
    return new Attributes(getAttribute, { keys });
  }

  #variable(name: string): Argument {
    const known = this.#values.get(name);
    if (known === 'pending') invalid(`${name} refers to itself`);
    if (known !== undefined) {
      if (known.isKept) this.#keptStrings.add(asString(known.value));
      return known.value;
    }
    this.#values.set(name, 'pending');
    // A var that uses an undefined var is itself undefined.
    const value = catchUndefined(() => {
      const data = this.#lookUp(name);
      if (typeof data === 'string') this.#keptStrings.delete(data);
      return data === undefined || data === notSet ? undefined : this.toValue(data);
    });
    this.#values.set(name, { value, isKept: typeof value === 'string' && this.#keptStrings.has(value) });
    return value;
  }

  #global(name: string, files?: LookupFiles): Argument {
    if (providedByAnsible.test(name) && this.#lookUp(name) !== notSet) unavailable(name);
    if (name !== 'lookup') return getOwn(functions, name);
    return createLookup({
      files,
      variable: (other) => orElse(this.#variable(other), () => this.#global(other, files)),
      onSecret: this.#onSecret,
      evaluateName: (text) => withinLimits(() => this.#evaluateVar(new JinjaText(text, 'the name of the file', files))),
      render: (template, include) => withinLimits(() => this.#renderLookup(template, include, files)),
    });
  }

  #evaluateVar({ text, place, files }: JinjaText): Value {
    if (!hasJinja(text)) return text;
    const source: Source = { text: normalizeNewlines(text), placeAt: () => place, kind: 'var' };
    return this.#evaluate(source, {
      load: () => unsupported('include or import in a var'),
      global: (name) => this.#global(name, files),
    });
  }

  #renderLookup(template: LookupFile, include: (name: string) => LookupFile | undefined, files?: LookupFiles): Value {
    if (!hasJinja(template.text)) return template.text;
    const source = toSource(template);
    return this.#evaluate(source, {
      load: (name) => {
        const file = include(name);
        return file && compile(toSource(file), readHeader(source.text).syntax, 0);
      },
      global: (name) => (name === 'ansible_managed' ? files?.managed() : this.#global(name, files)),
    });
  }

  #evaluate(source: Source, environment: Pick<Environment, 'load' | 'global'>): Value {
    const { text } = source;
    // Before 2.19, only a direct reference keeps a number or none. Every other result is converted to text first.
    const name = loneReference(text);
    const target = name === undefined ? undefined : this.#lookUp(name);
    const plain = isSecret(target) ? reveal(target) : target;
    if (plain === null || plain instanceof Float || ['number', 'bigint', 'boolean'].includes(typeof plain))
      return this.toValue(target);
    const { syntax, start } = readHeader(text);
    const parts = this.#run(compile(source, syntax, start), { ...environment, isVar: true });
    return deepFrozen(restoreNewlines(isNative() ? concat(parts) : this.#convertText(parts), text));
  }

  /** Before 2.19, text that looks like a list, dict or boolean is converted to one. */
  #convertText(parts: readonly Value[]): Value {
    const output = asString(concat(parts));
    const isKept = parts.length === 1 && this.#keptStrings.has(output);
    return !isKept && looksLikeLiteral(output) ? parseLiteral(output) : output;
  }
}

function deepFrozen(value: Value): Value {
  countSteps();
  if (Array.isArray(value) || value instanceof Map) for (const item of value.values()) deepFrozen(item);
  return frozen(value);
}

/** Whether a name that no var has stands for a function, such as `range`. */
export const isFunctionName = (name: string): boolean => name === 'lookup' || Object.hasOwn(functions, name);
