import { badInput, refused } from '../../core/errors.ts';

/** Messages name types and quote the template, but never contain a value, which may be derived from a secret. */
export class JinjaError extends Error {
  readonly kind:
    | 'invalid'
    | 'undefined'
    | 'unsupported'
    | 'needsPlay'
    | 'needsFacts'
    | 'unknownFact'
    | 'otherFacts'
    | 'unreachable'
    | 'secret';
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

/** Matches facts, and the vars that Ansible has only while a play runs. The pattern is also valid in Python. */
export const playOnlyNames =
  /^(?:ansible_(?!(?:version|playbook_python|config_file|inventory_sources|managed)$)\w+|role_(?:names?|path|uuid)|play_hosts)$/;

/** Matches those of `playOnlyNames` that are no facts: the state of a play, and the settings that a task adds. */
export const taskOnlyNames =
  /^(?!ansible_)|^ansible_(?:(?:play|parent_role|loop|become|shell|ssh(?!_host_key_))(?:_\w+)?|(?:dependent_)?role_names?|(?:check|diff)_mode|(?:run|skip)_tags|failed_(?:task|result)|verbosity|forks|limit|collection_name|index_var|search_path|pipelining|timeout|module_compression)$/;

export function unavailable(name: string): never {
  const needs = taskOnlyNames.test(name) ? 'needsPlay' : 'needsFacts';
  throw new JinjaError(playOnlyNames.test(name) ? needs : 'unsupported', `${name} is not available in konverge`);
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

const unsupportedFix =
  'set the value as a var instead, or use what node_modules/konverge/docs/reference/jinja.md lists';

const fixes: Readonly<Record<JinjaError['kind'], string>> = {
  invalid: 'correct the Jinja at this place, or the vars that it uses',
  undefined: 'set the var, or give it a default with `| default(…)`',
  unsupported: unsupportedFix,
  needsPlay: unsupportedFix,
  needsFacts: unsupportedFix,
  unknownFact: 'pass it to the template as a var, with the prefix ansible_',
  otherFacts: 'pass them with jinja(vars, { facts: await factsOfAll() })',
  unreachable: 'make that host reachable, or leave it out of the template',
  secret: 'render it with secretTemplate',
};

/** Converts the errors of `action` to BadInput or Refused. */
export function reportErrors<T>(action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof JinjaError)) throw error;
    // Offline validation ignores a refusal, because its facts are only assumed.
    const create = error.kind === 'unknownFact' || error.kind === 'unreachable' ? refused : badInput;
    throw create([...error.places, error.message].join(': '), { fix: fixes[error.kind], cause: error });
  }
}
