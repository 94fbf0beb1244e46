// The option and field `fix` was called `mend`. Input accepts both names; output that had `mend` has both.

interface Mend {
  /** @deprecated Use `fix`. */
  readonly mend?: string;
}

/** An optional fix under either name. */
export interface OptionalFix extends Mend {
  /** What the operator can do about it, in the imperative mood. */
  readonly fix?: string;
}

/** A required fix under either name. */
export type RequiredFix = OptionalFix & ({ readonly fix: string } | Required<Mend>);

/** Returns the fix, whichever name it was given under. */
export function readFix(options: RequiredFix): string;
export function readFix(options: OptionalFix): string | undefined;
export function readFix(options: OptionalFix): string | undefined {
  return options.fix ?? options.mend;
}

/** Returns a copy that has its fix, if any, under both names. */
export function withBothFixNames<T extends OptionalFix>(value: T): T {
  const fix = readFix(value);
  return fix === undefined ? value : { ...value, fix, mend: fix };
}
