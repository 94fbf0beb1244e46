import type { ProbeBatch, Script } from './sh.ts';

/** Makes questions of one kind: `alone` asks one, `join` any number that go to a host together. */
export function batchable<Item extends object>(
  alone: (item: Item) => Script,
  join: (items: readonly Item[]) => ProbeBatch,
): (item: Item) => Script {
  const items = new WeakMap<Script, Item>();
  const kind = (questions: readonly Script[]): ProbeBatch => join(questions.flatMap((each) => items.get(each) ?? []));
  return (item) => {
    const question = { ...alone(item), kind };
    items.set(question, item);
    return question;
  };
}

/** Of answers that each end in `MARK` `CODE;`. One that has failed has no answer: it is asked again alone, and tells why. */
export function splitOutput(out: Buffer, mark: string, count: number): readonly (Buffer | undefined)[] | undefined {
  const pieces = out.toString('latin1').split(new RegExp(`${mark}(\\d+);`));
  if (pieces.length !== 2 * count + 1) return undefined;
  return Array.from({ length: count }, (_, i) =>
    pieces[2 * i + 1] === '0' ? Buffer.from(pieces[2 * i] ?? '', 'latin1') : undefined,
  );
}
