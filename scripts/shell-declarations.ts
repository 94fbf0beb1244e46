// Shortens composed scripts for ShellCheck. Half of their text is copies of the source's .sh files, which a test checks
// on their own, at every severity.

/** ShellCheck can tell only in a composed script whether the caller sets the variables that such a file reads. */
export const readsCallersVariables = (source: string): boolean => /^\s*# shellcheck disable=.*SC2154/m.test(source);

/** Returns what the rest of a script can use of a .sh file: its functions, without their bodies, and its variables. */
function declarationsOf(text: string): string {
  const functions = text.match(/^\w+\(\)/gm) ?? [];
  const unquoted = text.replaceAll(/'[^'\n]*'|"[^"\n]*"/g, '');
  const variables = new Set(unquoted.match(/(?<=^|\s)[a-z_]\w*=/gm));
  return [...functions.map((name) => `${name} { :; }`), [...variables].map((name) => `${name}$1`).join(' ')].join('\n');
}

/** Replaces each copy of one of these .sh files with its declarations. */
export const withDeclarations = (script: string, shellFiles: readonly string[]): string =>
  shellFiles.reduce((rest, text) => rest.replaceAll(text, declarationsOf), script);
