import { lines, type Script, sh } from '../../lib/index.ts';

/** Joins the scripts of one probe. Each runs in a subshell, and must exit 0. Nested joins need different separators. */
export const joinSections = (scripts: readonly Script[], separator = 'konverge'): Script =>
  lines(
    ...scripts.map(
      (script) => sh`(
${script}
) || exit
printf '\000\000%s\000\000' ${separator}`,
    ),
  );

/** Returns the output of each script of `joinSections`. */
export const splitSections = (out: Buffer, separator = 'konverge'): readonly string[] =>
  out.toString().split(`\0\0${separator}\0\0`);
