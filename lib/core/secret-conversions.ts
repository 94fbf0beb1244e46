// What a secret becomes in a string or in JSON, and where that happened. secret-mask.ts keeps the result from hosts.

import { captureStack, findUserLine, startsInOwnCode } from './stack.ts';

export const mask = '•••••';

/** `text`: the secret alone was converted. `dump`: it was part of the data that JSON.stringify or a YAML writer got. */
export type ConversionKind = 'text' | 'dump';

/** An invisible character follows the mask, which tells it from bullets that a user wrote. */
export const markedMasks: Readonly<Record<ConversionKind, string>> = { text: `${mask}\u2063`, dump: `${mask}\u2064` };

type Conversion = ReturnType<typeof captureStack>;

const kinds = new Set<ConversionKind>();
/** The conversions to text whose result has been neither shown to the operator nor refused. */
const pending: Conversion[] = [];
const latest = new Map<ConversionKind, Conversion | undefined>();

/** Whether a mask of this kind can exist in this process. */
export const hasConverted = (kind: ConversionKind): boolean => kinds.has(kind);

/** The `toString` of a secret. */
export const convertToText = (): string => record('text', captureStack(convertToText));

/** The `toJSON` of a secret. The key is empty in `JSON.stringify(secret)`, which is a way to quote the value. */
export const convertToJson = (key?: unknown): string =>
  record(key === '' ? 'text' : 'dump', captureStack(convertToJson));

function record(kind: ConversionKind, conversion: Conversion): string {
  kinds.add(kind);
  if (kind === 'text') pending.push(conversion);
  else latest.set(kind, conversion);
  return markedMasks[kind];
}

/** Makes the masks in `text` plain bullets, for text in which they are intended, such as a note. */
export const toPlainMasks = (text: string): string =>
  !text.includes(mask)
    ? text
    : text.replaceAll(markedMasks.dump, mask).replaceAll(markedMasks.text, () => {
        pending.pop();
        return mask;
      });

const lineOf = (conversion: Conversion | undefined): string | undefined =>
  conversion === undefined || startsInOwnCode(conversion.stack) ? undefined : findUserLine(conversion.stack);

/** Returns the lines of the pending conversions, which are then no longer pending. */
export function takePendingLines(): readonly string[] {
  if (pending.length === 0) return [];
  latest.set('text', pending.at(-1));
  return pending.splice(0).flatMap((conversion) => lineOf(conversion) ?? []);
}

/** Returns the line that has most probably produced a mask which is being refused. */
export function takeOrigin(kind: ConversionKind): string | undefined {
  takePendingLines();
  return lineOf(latest.get(kind));
}

export function clearConversions(): void {
  pending.length = 0;
  latest.clear();
}
