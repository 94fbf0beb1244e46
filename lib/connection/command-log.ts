// A file beside the host's lock that names the session's last command and its exit code. See README.md.

import { randomUUID } from 'node:crypto';
import { type Script, sh } from '../script/sh.ts';
import { statePath } from '../script/state-dir.ts';

/** What has become of a command whose connection was lost. A number is its exit code. */
export type Progress = 'not-started' | 'unknown' | number;

export interface LoggedCommand {
  /** Records the start. */
  readonly before: Script;
  /** Records `$?`, and leaves it as it is. */
  readonly after: Script;
  /** Prints the file. One that cannot be written may be outdated. */
  readonly probe: Script;
  parse(output: string): Progress;
}

export interface CommandLog {
  /** Runs once the session has the lock, so that the first command has a predecessor. */
  readonly start: Script;
  next(): LoggedCommand;
}

export function createCommandLog(lockFile: string): CommandLog {
  const file = sh`${statePath(lockFile)}.command`;
  const session = randomUUID();
  const write = (words: Script): Script => sh`{ echo ${session} ${words} >${file}; } 2>/dev/null`;
  let count = 0;
  return {
    start: write(sh`0`),
    next() {
      const number = ++count;
      return {
        before: sh`konverge_log_exit() { ${write(sh`${number} "$1"`)}; return "$1"; }; ${write(sh`${number}`)}`,
        after: sh`konverge_log_exit $?`,
        probe: sh`[ -w ${file} ] && cat ${file}`,
        parse: (output) => parseProgress(output, session, number),
      };
    },
  };
}

function parseProgress(output: string, session: string, number: number): Progress {
  const [, writer, last, code] = /^(\S+) (\d+)(?: (\d+))?\n$/.exec(output) ?? [];
  if (writer !== session) return 'unknown';
  if (Number(last) < number) return 'not-started';
  return Number(last) === number && code !== undefined ? Number(code) : 'unknown';
}
