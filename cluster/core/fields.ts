import { X509Certificate } from 'node:crypto';
import { type input, type output, type ZodObject, type ZodRawShape, type ZodType } from 'zod';
import { findCertificates } from '../../kube/certificates/pem.ts';
import { omitUndefined } from '../../lib/internal.ts';

type Extended<S extends ZodType, More extends ZodRawShape> = ZodType<
  Omit<output<S>, keyof More> & output<ZodObject<More>>,
  Omit<NonNullable<input<S>>, keyof More> & input<ZodObject<More>>
>;

/** A schema with `shape` and `extend`, like the object schema that it is made of. */
export type Extensible<Shape extends ZodRawShape, S extends ZodType> = S & {
  readonly shape: Shape;
  extend<More extends ZodRawShape>(more: More): Extensible<Omit<Shape, keyof More> & More, Extended<S, More>>;
};

/**
 * Returns `finish(object)` for a var whose schema was a plain object in an earlier release, so that projects can still
 * extend it. `finish` adds a default or a transform, which must keep the keys that it does not know.
 */
export function extensible<O extends ZodObject, S extends ZodType>(
  object: O,
  finish: (object: O) => S,
): Extensible<O['shape'], S>;
export function extensible(object: ZodObject, finish: (object: ZodObject) => ZodType): ZodType {
  const extend = (more: ZodRawShape) => extensible(object.extend(more), finish);
  return Object.assign(finish(object), { shape: object.shape, extend });
}

const writtenKeys = Symbol('writtenKeys');

/**
 * Returns `settings`, in which defaults are filled in, with a record of the keys that the operator wrote in `input`. The
 * record is not enumerable, because the parsed vars are public and are passed on to roles.
 */
export const withWrittenKeys = <T extends object>(settings: T, input: object): T =>
  Object.defineProperty(settings, writtenKeys, { value: Object.keys(omitUndefined(input)) });

/** Whether the operator wrote a key. Undefined if `settings` does not come from `withWrittenKeys`, as with a copy. */
export function isWritten<T extends object>(settings: T, key: keyof T): boolean | undefined {
  const keys: unknown = Reflect.get(settings, writtenKeys);
  return Array.isArray(keys) ? keys.includes(key) : undefined;
}

/** Returns what keeps the text from being a list of certificates to trust. */
export function findPemProblem(text: string, { requireCa = true } = {}): string | undefined {
  if (text.includes('PRIVATE KEY')) return 'contains a private key, but only certificates are allowed';
  const certificates = findCertificates(text);
  if (certificates.length === 0) return 'contains no certificate';
  if (certificates.every((pem) => isUsable(pem, requireCa))) return undefined;
  return `contains a certificate that is invalid${requireCa ? ' or is not a CA' : ''}`;
}

function isUsable(pem: string, requireCa: boolean): boolean {
  try {
    return new X509Certificate(pem).ca || !requireCa;
  } catch {
    return false;
  }
}
