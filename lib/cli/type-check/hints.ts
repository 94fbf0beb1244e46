// Explains the common type errors whose messages are long or name only konverge's own types.

import type { Diagnostic } from '../../core/errors.ts';

interface Hint extends Diagnostic {
  readonly given: RegExp;
  readonly expected: RegExp;
}

const role = /^(?:\(\(\) => Step<unknown>\) & )?Role(?:<|Without|WithDefaults)/;
const roleOrStep = new RegExp(`${role.source}|^Step<`);
const text = /^(?:string$|["`])/;
const step = /^Step</;
const ensurable = /^(?:readonly )?Ensurable\b/;

const hints: readonly Hint[] = [
  {
    given: role,
    expected: step,
    message: 'the role is not called',
    fix: 'write role(), role({ … }) or role.for((host) => ({ … }))',
  },
  {
    given: /^\w*Resource\b/,
    expected: step,
    message: 'a resource is not a step',
    fix: "write tasks('name', ({ ensure }) => ensure(resource))",
  },
  {
    given: roleOrStep,
    expected: ensurable,
    message: 'a role is not a resource',
    fix: 'write await use(role({ … })), with use from the context',
  },
  {
    given: text,
    expected: ensurable,
    message: 'a path or name is not a resource',
    fix: 'pass the resource: const conf = file(…), then restartOn: [conf]',
  },
  {
    given: text,
    expected: /^Script\b/,
    message: 'a string is not a Script',
    fix: 'write sh`…`, which quotes the values in it',
  },
];

const mismatch =
  /^(?:Argument of type|Type) '(.*?)' is (?:not assignable to|missing the following)[a-z ]* type '(.*?)'/;

/** Returns what to say in place of a message of the compiler. */
export function findHint(message: string): Diagnostic | undefined {
  const [, givenType = '', expectedType = ''] = mismatch.exec(message) ?? [];
  return hints.find(({ given, expected }) => given.test(givenType) && expected.test(expectedType));
}
