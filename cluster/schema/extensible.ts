import type { input, output, ZodObject, ZodRawShape, ZodType } from 'zod';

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
