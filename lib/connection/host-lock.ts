import { type KonvergeError, refused } from '../core/errors.ts';
import { saveUnstampedPeriod } from '../migrations/unstamped-changes.ts';
import { type Script, sh } from '../script/sh.ts';
import { createUserStateDir, isWithoutRoot, statePath } from '../script/state-dir.ts';

/**
 * Acquires the lock on file descriptor 9 of the shell itself (a bare frame), so it is held until that shell exits. The
 * lock is an flock(1), and the file's content only names the holder. Without root, the output
 * starts with the path of the user's own lock file.
 */
export function lockScript(path: string, holder: string, waitSeconds: number, onTaken: Script = sh`:`): Script {
  const file = statePath(path);
  return sh`
! ${isWithoutRoot} || printf 'file %s\n' ${file}
if ! command -v flock >/dev/null 2>&1; then
  echo missing
elif ! error=$( (${createUserStateDir} && umask 022 && : >>${file}) 2>&1 ); then
  echo unwritable
  printf '%s\n' "$error"
else
  exec 9>>${file}
  tries=${waitSeconds * 5}
  until flock -n 9; do
    tries=$((tries - 1))
    [ "$tries" -ge 0 ] || break
    sleep 0.2
  done
  if [ "$tries" -ge 0 ]; then
    ${saveUnstampedPeriod(file)}
    printf '%s\n' ${holder} >${file}
    ${onTaken}
    echo taken
  else
    exec 9>&-
    echo busy
    cat ${file}
  fi
fi`;
}

/** Returns the content of a lock file. Its second line has the id of the shell, so that a later run can end that. */
export const formatLockOwner = (holder: string, shellId: string): string => `${holder}\nshell ${shellId}`;

/** Returns who has the lock, from the output of `lockScript`. Earlier releases and other programs name no shell. */
export function parseLockOwner(output: string): { readonly holder: string; readonly shellId: string } | undefined {
  const [, holder, shellId] = /^busy\n(.*)\nshell (\d+ \d+ \S+)$/m.exec(output) ?? [];
  return holder === undefined || shellId === undefined ? undefined : { holder, shellId };
}

/** Converts the output of `lockScript` into an error to throw, or undefined if the lock was acquired. */
export function parseLockResult(host: string, rootFile: string, output: string): KonvergeError | undefined {
  const [fileLine = '', file = rootFile] = /^file (.*)\n/.exec(output) ?? [];
  const [status, ...rest] = output.slice(fileLine.length).split('\n');
  if (status === 'taken') return undefined;

  const place = { host };
  const owner = parseLockOwner(output);
  const detail = owner?.holder ?? rest.join('\n').trim();
  if (status === 'busy') {
    const pid = owner?.shellId.split(' ')[0];
    const ifEnded =
      pid === undefined ? '' : `; if that run has ended and ps --ppid ${pid} lists nothing there, run kill ${pid}`;
    return refused(`${host}: locked by another run: ${detail || 'unknown holder'}`, {
      place,
      said: detail,
      fix: `wait for that run to finish, or stop it; to find the process on the host, run fuser ${file}${ifEnded}`,
    });
  }

  if (status === 'missing') {
    return refused(`${host}: flock is not installed, so the host cannot be locked against concurrent runs`, {
      place,
      fix: 'install util-linux on the host; a host must run Linux, so on macOS use a container or VM instead of `local: true`',
    });
  }

  return refused(`${host}: cannot write the lock file ${file}`, {
    place,
    said: detail,
    fix: 'check that its file system is mounted, writable and not full, and that `become` makes the user root; without root, set XDG_STATE_HOME to a directory that the user can write to',
  });
}
