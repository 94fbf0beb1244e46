// The `removal` of a custom subject comes from a host, and is pasted into a program that runs on the controller.

const maxLength = 2000;

const escapeSequence = /\\(?:[\\'"nrt]|x[\da-fA-F]{2}|u[\da-fA-F]{4})/.source;
const quoted = (quote: string): string => `${quote}(?:[^${quote}\\\\\\p{Cc}]|${escapeSequence})*${quote}`;
const strings = new RegExp(`${quoted("'")}|${quoted('"')}`, 'gu');
const otherLiterals = /(?<![\w$])(?:-?(?:0o[0-7]+|(?:0|[1-9]\d*)(?:\.\d+)?)|true|false|null)(?![\w$])/g;

// In these patterns, `#` stands for a value that is known to be a literal.
const listOf = (item: string): string => `(?: *${item} *,)*(?: *${item})? *`;
const containers = new RegExp(`\\[${listOf('#')}\\]|\\{${listOf('[A-Za-z_]\\w* *: *#')}\\}`, 'g');
const removalCall = new RegExp(`^(?:absent|[A-Za-z]\\w*Absent)\\(${listOf('#')}\\)$`);

/** Whether the code is one call of `absent` or `…Absent`, whose arguments are literals, or arrays and objects of them. */
export function isRemovalCall(code: string): boolean {
  if (code.length > maxLength || code.replaceAll(strings, '').includes('#')) return false;

  return removalCall.test(reduceContainers(code.replaceAll(strings, '#').replaceAll(otherLiterals, '#')));
}

function reduceContainers(code: string): string {
  const reduced = code.replaceAll(containers, '#');
  return reduced === code ? code : reduceContainers(reduced);
}
