import { styleText } from 'node:util';

export type Style = Parameters<typeof styleText>[0];

/** Applies a style to text, or returns it unchanged if colors are disabled. */
export type Paint = (style: Style, text: string) => string;

export const noPaint: Paint = (_style, text) => text;

/**
 * Enables colors on a terminal, unless `NO_COLOR` (no-color.org) is non-empty or `TERM` is `dumb`. A `FORCE_COLOR`
 * other than empty or 0 enables them on any stream.
 */
export function createPainter(stream: { readonly isTTY?: boolean | undefined }, env = process.env): Paint {
  const { NO_COLOR: noColor = '', FORCE_COLOR: forceColor = '', TERM: term } = env;
  if (noColor !== '') return noPaint;
  if (forceColor === '' ? stream.isTTY !== true || term === 'dumb' : forceColor === '0') return noPaint;
  return (style, text) => (text === '' ? '' : styleText(style, text, { validateStream: false }));
}
