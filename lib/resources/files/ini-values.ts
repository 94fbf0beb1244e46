// How a value must be written so that a program reads it unchanged. All strings are byte strings.

export interface DeclaredValue {
  readonly text: string;
  /** A secret is data. Other text may also use the program's syntax, such as a comment or a variable. */
  readonly isSecret: boolean;
}

export interface Spelling {
  readonly text: string;
  /** Set if the program would read `text` as something else, which the author may intend. It names what the value has. */
  readonly doubt?: string;
}

/** @param variables - the names that the file defines */
export type ValueSyntax = (value: DeclaredValue, variables: ReadonlySet<string>) => Spelling;

/** A value in quotes, which a comment may follow. */
const isQuoted = (text: string): boolean => /^(?:"(?:[^"\\]|\\.)*"|'[^']*')(?:[ \t]+[#;].*)?$/s.test(text);

const inDoubleQuotes = (text: string, escaped = /["\\]/g): string => `"${text.replaceAll(escaped, String.raw`\$&`)}"`;

const hasPairedQuotes = (text: string): boolean => /^[^"]*(?:"[^"]*"[^"]*)+$/.test(text);

/** See "Using Option Files" in MySQL's manual. */
export const mysqlValues: ValueSyntax = ({ text, isSecret }) => {
  const hasEscape = /\\[bnrst"'\\]/.test(text);
  if (isQuoted(text) || !(hasEscape || /#|^(["']).*\1$/s.test(text))) return { text };
  if (!isSecret && /[ \t]#[ \t]/.test(text)) return { text, doubt: 'a comment' };
  if (!isSecret && text.includes('\\\\')) return { text, doubt: 'an escape' };
  return { text: inDoubleQuotes(text) };
};

/** Such as `E_ALL & ~E_DEPRECATED`. */
const isPhpExpression = (text: string): boolean =>
  /^[\s|&^~!()]*(?:(?:[A-Z][A-Z\d]*_[A-Z\d_]+|-?\d+)(?:[\s|&^~!()]+|$))+$/.test(text);

/** Outside quotes, these are operators, and these words are booleans. */
const phpSyntax = /[;="'|&^~!()]|\$(?:[{\\]|$)|(?:^|\s)(?:on|off|yes|no|true|false|none|null)(?:\s|$)/i;

export const phpValues: ValueSyntax = ({ text, isSecret }) => {
  if (isQuoted(text) || !phpSyntax.test(text)) return { text };
  if (!isSecret) {
    const literal = text.replaceAll(/\$\{[^}]+\}/g, '_');
    if (/^[a-z]+$/i.test(text) || isPhpExpression(text) || !phpSyntax.test(literal)) return { text };
    if (/[ \t];[ \t]/.test(text)) return { text, doubt: 'a comment' };
    if (hasPairedQuotes(text)) return { text, doubt: 'quotes' };
    // A variable is expanded in double quotes too.
    if (literal !== text && !/["\\]|\$\{/.test(literal)) return { text: `"${text}"` };
  }
  if (!/["\\$]/.test(text)) return { text: `"${text}"` };
  return { text: text.includes("'") ? inDoubleQuotes(text, /["\\$]/g) : `'${text}'` };
};

/** See "Syntax" in git-config(1). Single quotes mean nothing there. */
export const gitValues: ValueSyntax = ({ text, isSecret }) => {
  if ((text.startsWith('"') && isQuoted(text)) || !/["\\#;\t]/.test(text)) return { text };
  const isValid = /^(?:[^"\\]|\\[bnt"\\]|"(?:[^"\\]|\\[bnt"\\])*")*$/.test(text);
  if (!isSecret && isValid && /["\\]/.test(text)) return { text, doubt: 'quotes or escapes' };
  if (!isSecret && /[ \t][#;][ \t]/.test(text)) return { text, doubt: 'a comment' };
  return { text: inDoubleQuotes(text) };
};

/** Each key has its own rules for quotes, so a value cannot be quoted for the author. */
export const systemdValues: ValueSyntax = ({ text, isSecret }) =>
  isSecret && !isQuoted(text) && /[%\\]/.test(text) ? { text, doubt: 'a specifier or an escape' } : { text };

/** These readers of Python's configparser expand `%(name)s`, end a value at ` ;`, and know no quotes. */
export const interpolatedValues: ValueSyntax = ({ text, isSecret }) =>
  isSecret && /%|[ \t];/.test(text.replaceAll('%%', '')) ? { text, doubt: 'a % or a comment' } : { text };

const variable = /\$(?:\{(\w+)[^}]*\}|(\w+))/g;

/** The quotes are those that sh, systemd and most readers of `.env` files agree on. */
export const shellValues: ValueSyntax = ({ text, isSecret }, variables) => {
  if (isQuoted(text) || !(/[ \t"'`$\\;&|<>()#]/.test(text) || (isSecret && text.includes('~')))) return { text };
  if (!isSecret) {
    if (/[ \t]#[ \t]/.test(text)) return { text, doubt: 'a comment' };
    if (/^\(.*\)$|=(["']).*\1/.test(text)) return { text, doubt: 'quotes or parentheses' };

    const literal = text.replaceAll(variable, (all, a?: string, b?: string) =>
      variables.has(a ?? b ?? '') ? '' : all,
    );
    if (/\$[A-Z_{(]|`.*`/.test(literal)) return { text, doubt: 'a variable or a command' };
    if (literal !== text && /["`$\\]/.test(literal)) return { text, doubt: 'a variable' };
    if (literal !== text) return { text: /[ \t';&|<>()#]/.test(literal) ? `"${text}"` : text };
  }
  return { text: /["`$\\]/.test(text) && !text.includes("'") ? `'${text}'` : inDoubleQuotes(text, /["`$\\]/g) };
};
