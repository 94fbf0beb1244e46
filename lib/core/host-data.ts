import { reportConvertedObject } from './object-text.ts';
import { assertNoMask, forEachText } from './secret-mask.ts';

/**
 * Call it where an author's value becomes data for a host. It reports an object that was converted to text, except in
 * a Buffer, which is the content of a file.
 * @throws BadInput for the mask of a secret
 */
export function checkHostData(what: string, value: unknown, fix?: string): void {
  assertNoMask(what, value, fix);
  forEachText(value, checkText);
}

function checkText(text: string | Buffer): void {
  if (typeof text === 'string') reportConvertedObject(text);
}
