// A new program starts once before it replaces the installed one.

import { type Script, sh } from '../../script/sh.ts';
import type { ExitCodeErrors } from '../exit-codes.ts';

/** Returns a command that only starts the program `name`, which is at `path`, such as `PATH --version`. */
export type StartCommand = (path: Script, name: string) => Script;

const cannotStart = 75;

/**
 * Defines `must_start COMMAND…`, which removes `$part` and exits if the command fails. Run the program from the file
 * system of its destination, because /tmp and /var may be mounted with noexec. A policy such as fapolicyd's may allow
 * only the final path, so a denied execution does not count as a failure.
 */
export const defineMustStart: Script = sh`must_start() {
  said=$(timeout 60 "$@" 2>&1 </dev/null)
  code=$?
  case $code.$said in 0.* | 126.*'not permitted' | 126.*'Permission denied') return 0 ;; esac
  printf '%s\n' "$said" "exit code $code" >&2
  rm -f "$part"
  exit ${cannotStart}
}`;

export const startErrors = (name: string): ExitCodeErrors => ({
  [cannotStart]: {
    message: `the new ${name} cannot start on this host; nothing was replaced`,
    fix: "choose a version that is built for the host's architecture and C library",
    touched: false,
  },
});
