// The declared settings, as lines of an option file and as arguments of the server.

import { type MariadbVars, toVariableName } from './vars.ts';

export interface Setting {
  /** In lower case, with underscores. */
  readonly name: string;
  readonly value: string;
  /** The option without its dashes, such as `port=3307`. */
  readonly argument: string;
  readonly line: string;
}

export function listSettings(settings: MariadbVars['settings']): readonly Setting[] {
  return Object.entries(settings)
    .map(([option, value]) => toSetting(option.replaceAll('-', '_'), value))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function toSetting(option: string, given: string | number | boolean): Setting {
  const name = toVariableName(option);
  const value = String(typeof given === 'boolean' ? Number(given) : given);
  // Any value would be the name of the log's files.
  if (name === 'log_bin' && typeof given === 'boolean') {
    const flag = given ? 'log_bin' : 'skip_log_bin';
    return { name, value, argument: flag, line: flag };
  }

  const quoted = /^[\w./-]+$/.test(value) ? value : `"${value.replaceAll(/["\\]/g, '\\$&')}"`;
  return { name, value, argument: `${option}=${value}`, line: `${option} = ${quoted}` };
}

const header = ['# Managed by konverge. Manual edits are overwritten.', '[mariadbd]'];

export const renderSettings = (settings: readonly Setting[]): string =>
  [...header, ...settings.map(({ line }) => line), ''].join('\n');

/** Returns the lines of a file from `renderSettings`. */
export const listLines = (content: string): readonly string[] =>
  content.split('\n').filter((line) => line !== '' && !line.startsWith('#') && !header.includes(line));

/** Returns the name of the setting in a line, or in an argument without its dashes. */
export const nameOf = (option: string): string =>
  toVariableName(/^[\w-]*/.exec(option)?.[0] ?? '')
    .replace(/^loose_/, '')
    .replace(/^skip_log_bin$/, 'log_bin');
