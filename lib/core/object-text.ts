// Finds what JavaScript makes of an object or a promise in a string, such as `[object Object]`.

import { fault, reportFault } from './faults.ts';
import { findCurrentLine } from './stack.ts';

/** The separator may be encoded for a URL, and the brackets with it. */
const tagPattern = /(?:\[|%5B)object(?: |%20|\+)([A-Z]\w*(?: \w+)?)(?:\]|%5D)/g;

const mayHaveTag = (text: string): boolean => text.includes('[object') || text.includes('%5Bobject');

/** Code that tests the type of a value contains such text on purpose. */
const typeTest = /\btoString\b|(?:[=!]=|\bcase)\s*\\*["'`]\[object |\[object \w+\]\\*["'`]\s*[=!]=/;

const ownTexts = new Set<string>();

/** Records the text of a template, vars file or manifest. What the user wrote there is not an accident. */
export function registerOwnText(text: string): void {
  if (mayHaveTag(text)) ownTexts.add(text);
}

/** Compares the characters around the tag too, up to those that quoting may have changed. */
function isOwnText(text: string, { 0: tag, index }: RegExpExecArray): boolean {
  const before = /[^\s"'\\]*$/.exec(text.slice(Math.max(0, index - 8), index))?.[0];
  const after = /^[^\s"'\\]*/.exec(text.slice(index + tag.length, index + tag.length + 8))?.[0];
  return [...ownTexts].some((own) => own.includes(`${before}${tag}${after}`));
}

/** Returns the type of the first object that was converted to a part of `text`, such as `Promise`. */
export function findConvertedObject(text: string): string | undefined {
  if (!mayHaveTag(text) || typeTest.test(text)) return undefined;
  return [...text.matchAll(tagPattern)].find((match) => !isOwnText(text, match))?.[1];
}

/** The message names no resource, so that a text which passes several checks is reported once for its line. */
export function reportConvertedObject(text: string, findLine: () => string | undefined = findCurrentLine): void {
  const type = findConvertedObject(text);
  if (type === undefined) return;
  const isPromise = type === 'Promise';
  const fix = isPromise ? 'add `await`' : 'insert one of its fields, use JSON.stringify, or insert a script with sh`…`';
  reportFault(
    fault('object-as-text', {
      message: `text for a host contains [object ${type}], which is ${isPromise ? 'a promise' : 'an object'} converted to text`,
      fix: `${fix}; if you mean this text, pass it as a Buffer or keep it in a file or template`,
      at: findLine(),
    }),
  );
}
