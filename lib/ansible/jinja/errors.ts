import { badInput } from '../../core/errors.ts';

/** Messages name types and quote the template, but never contain a value, which may be derived from a secret. */
export class JinjaError extends Error {
  readonly kind: 'invalid' | 'undefined' | 'unsupported';
  /** The tags that were being evaluated, as `file:line`, outermost first. */
  readonly places: string[] = [];

  constructor(kind: JinjaError['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

export function invalid(message: string): never {
  throw new JinjaError('invalid', message);
}

export function unsupported(what: string): never {
  throw new JinjaError('unsupported', `${what} is not supported`);
}

/** Adds a place to the errors of `action`. */
export function locate<T>(place: () => string, action: () => T): T {
  try {
    return action();
  } catch (thrown) {
    const error =
      thrown instanceof RangeError ? new JinjaError('invalid', 'a value is too large or nested too deeply') : thrown;
    if (error instanceof JinjaError && !error.places.includes(place())) error.places.unshift(place());
    throw error;
  }
}

const fixes: Readonly<Record<JinjaError['kind'], string>> = {
  invalid: 'correct the Jinja at this place, or the vars that it uses',
  undefined: 'set the var, or give it a default with `| default(…)`',
  unsupported: 'set the value as a var instead, or use what docs/reference/jinja.md lists',
};

/** Converts the errors of `action` to BadInput. */
export function reportErrors<T>(action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof JinjaError)) throw error;
    throw badInput([...error.places, error.message].join(': '), { fix: fixes[error.kind] });
  }
}
