// Releases up to 0.6.1 wrote no stamp before they changed a file, so a restart that they left pending looks like a
// foreign edit. The lock file shows when such a release ran. It lasts until the next boot, which restarts every unit.

import { lines, type Script, sh } from '../script/sh.ts';
import { rootLockFile, rootStateDir } from '../script/state-dir.ts';

/** The time in which such a release may have written files, in microseconds since the epoch. */
export interface UnstampedPeriod {
  readonly from: number;
  readonly until: number;
}

/**
 * Sets `$period` if the lock was last held by a release that named no version, and no file has a stamp, which is empty.
 * The period starts with the creation of the lock file, if the file system records that.
 */
const readPeriod = (lockFile: Script): Script => sh`period= holder=
if [ -r ${lockFile} ]; then read -r holder <${lockFile}; fi
case $holder in 'konverge pid '*Z)
  [ "$(find ${`${rootStateDir}/changes`} -type f -size 0c 2>/dev/null)" ] || period="$(stat -c %W ${lockFile}) $(date +%s.%N)" ;;
esac`;

/** Keeps the period beside the lock file. It must run before the holder's name is replaced. */
export const saveUnstampedPeriod = (lockFile: Script): Script =>
  lines(readPeriod(lockFile), sh`[ -z "$period" ] || echo "$period" >${lockFile}.unstamped`);

/** Prints the line `unstamped=PERIOD`. `--check` takes no lock, so it finds the period unsaved. */
export const printUnstampedPeriod: Script = sh`${readPeriod(sh`${rootLockFile}`)}
if [ -z "$period" ] && [ -r ${rootLockFile}.unstamped ]; then read -r period <${rootLockFile}.unstamped; fi
echo "unstamped=$period"`;

export function parseUnstampedPeriod(text: string): UnstampedPeriod | undefined {
  const [from, until] = text.split(' ').map((seconds) => (Number.parseFloat(seconds) || 0) * 1e6);
  return from === undefined || until === undefined ? undefined : { from, until };
}
