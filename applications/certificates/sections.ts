import { lines, type Script, sh } from '../../lib/index.ts';

const defaultSeparator = 'konverge';

const delimiter = (separator: string): string => `\0\0${separator}\0\0`;

export const endSection = (separator = defaultSeparator): Script => sh`printf '\000\000%s\000\000' ${separator}`;

/** Joins the scripts of one probe. Each runs in a subshell, and must exit 0. Nested joins need different separators. */
export const joinSections = (scripts: readonly Script[], separator = defaultSeparator): Script =>
  lines(
    ...scripts.map(
      (script) => sh`(
${script}
) || exit
${endSection(separator)}`,
    ),
  );

/** Returns the output of each script of `joinSections`. */
export const splitSections = (out: Buffer, separator = defaultSeparator): readonly string[] =>
  out.toString().split(delimiter(separator));

/** The reverse of `splitSections`. */
export const formatSections = (texts: readonly string[]): Buffer =>
  Buffer.from(texts.join(delimiter(defaultSeparator)));
