// What reading a running cluster yields. `init --from` writes the settings, and `adopt` compares them with the vars.

import type { Diagnostic } from '../../lib/index.ts';
import { getAtPath, hasUrlCredentials, isPlainMap, revealAll } from '../../lib/internal.ts';

/** A value of the running cluster, and the var that expresses it. */
export interface Setting {
  readonly kind: 'setting';
  readonly path: readonly string[];
  readonly value: unknown;
  /** Whether `adopt` refuses vars that have another value. */
  readonly isRequired: boolean;
  /** Set if it belongs in host_vars even if all hosts agree. */
  readonly isLocal?: boolean;
}

/** A reason to refuse the adoption. */
export interface Obstacle extends Diagnostic {
  readonly kind: 'obstacle';
  /** The word with which `--accept` overrides it, if that is possible. */
  readonly id?: string;
  /** Other words that override it. */
  readonly aliases?: readonly string[];
  /** Limits it to some vars. The discovered ones are never among them. */
  readonly appliesTo?: (vars: object) => boolean;
}

/** Something that stays as it is, outside the vars. */
export interface Unmanaged {
  readonly kind: 'unmanaged';
  readonly message: string;
}

export type Found = Setting | Obstacle | Unmanaged;

type VarName = string | readonly string[];

const createSetting = (name: VarName, value: unknown, isRequired: boolean): readonly Found[] =>
  value === undefined
    ? []
    : [{ kind: 'setting', path: typeof name === 'string' ? name.split('.') : name, value, isRequired }];

/** A setting that the conversion would otherwise lose. A name with dots in its keys must be given as a list. */
export const required = (name: VarName, value: unknown): readonly Found[] => createSetting(name, value, true);

/** A setting that the operator may change before the adoption. */
export const suggested = (name: VarName, value: unknown): readonly Found[] => createSetting(name, value, false);

export const unsupported = (message: string, fix: string): readonly Found[] => [{ kind: 'obstacle', message, fix }];

/** An obstacle that the operator can accept. */
export const acceptable = (id: string, message: string, fix = 'undo it on the host'): readonly Found[] => [
  { kind: 'obstacle', id, message, fix: `${fix}, or run adopt with --accept ${id}` },
];

export const unmanaged = (message: string): readonly Found[] => [{ kind: 'unmanaged', message }];

export const onlyIf = (condition: boolean, found: readonly Found[]): readonly Found[] => (condition ? found : []);

export const listSettings = (found: readonly Found[]): readonly Setting[] =>
  found.filter((item) => item.kind === 'setting');

/** Whether `actual` has all that `expected` has. Lists and maps may have further entries. */
function covers(actual: unknown, expected: unknown): boolean {
  if (Array.isArray(expected))
    return Array.isArray(actual) && expected.every((item) => actual.some((other) => covers(other, item)));
  if (isPlainMap(expected))
    return Object.entries(expected).every(([key, value]) => covers(getAtPath(actual, [key]), value));
  return revealAll(actual) === expected;
}

/** Whether a setting's name suggests a secret, or its value has the credentials of a URL. */
export const mayBeSecret = (name: string, value: string): boolean =>
  hasUrlCredentials(value) ||
  /:[^\s/]*@/.test(value) ||
  /secret|token|pass|credential|auth|header|key|login/i.test(name);

/** Lists the obstacles that are not accepted, including each required setting that the vars lack. */
export function listObstacles(found: readonly Found[], vars: object, accepted: readonly string[]): readonly Obstacle[] {
  const differences = listSettings(found)
    .filter(({ path, value, isRequired }) => isRequired && !covers(getAtPath(vars, path), value))
    .flatMap(({ path, value }) => {
      const name = path.join('.');
      const text = JSON.stringify(value);
      const message = `the vars would change ${name}${text.length > 120 || mayBeSecret(`${name} ${text}`, text) ? '' : `, which is ${text} on the host`}`;
      const fix = 'set it as `npx konverge init --from` writes it';
      return immutable.test(name) ? unsupported(message, fix) : acceptable(name, message, fix);
    });
  return [...found, ...differences]
    .filter((item) => item.kind === 'obstacle')
    .filter(({ appliesTo }) => appliesTo?.(vars) ?? true)
    .filter(({ id, aliases = [] }) => id === undefined || ![id, ...aliases].some((word) => accepted.includes(word)));
}

/** A running cluster would not survive a change of these. */
const immutable =
  /^(?:versions\.kubernetes|cluster\.(?:\w+Subnet|dnsDomain|apiPort|etcd)|etcd\.dataDir|containerd\.root|security\.encryption|.*\.(?:encryption-provider-config|etcd-prefix|root-dir))$/;
