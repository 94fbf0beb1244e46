// Turns systemd's units and environment files into fields.

import { parseUnit, splitWords } from '../read/unit-file.ts';
import { type Field, listLines, unreadable } from './fields.ts';

/** Only the first word of a line without `=` becomes a key, because keys are printed. */
const firstWord = (text: string): string => text.split(/\s/, 1)[0] ?? '';

function variableField(assignment: string): Field {
  const [name = '', ...value] = assignment.split('=');
  return [`Environment.${firstWord(name)}`, value.join('=').replace(/^(["'])(.*)\1$/s, '$2')];
}

/** An assignment, whose value may be quoted or continued over several lines. */
const assignmentPattern = /^[ \t]*(?:export +)?(\w+=(?:"(?:\\[\s\S]|[^"\\])*"|'[^']*'|(?:\\\n|.)*))/gm;

/** Returns the fields `Environment.NAME` of an EnvironmentFile. */
export const environmentFields = (text: string): readonly Field[] => [
  ...[...text.matchAll(assignmentPattern)].map(([, assignment = '']) =>
    variableField(assignment.replaceAll('\\\n', '').trim()),
  ),
  ...(listLines(text.replaceAll(assignmentPattern, '')).length > 0 ? unreadable : []),
];

/** The directives whose value is a list of words. */
const lists = /^(?:After|Before|Wants|Requires|WantedBy|RequiresMountsFor|IPAddress\w+)$/;

/** Returns the directives of a unit or a drop-in, without the names of their sections. */
export const unitFields = (text: string): readonly Field[] =>
  [...parseUnit(text)].flatMap(([directive, values]) => {
    const key = firstWord(directive.slice(directive.indexOf('.') + 1));
    if (key === 'Environment') return values.flatMap(splitWords).map(variableField);
    return (lists.test(key) ? values.flatMap(splitWords) : values).map((value): Field => [key, value]);
  });
