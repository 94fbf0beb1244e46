// The scripts that enter, inspect and repair a virtual environment. They run in its directory, as its owner.

import { type KonvergeError, refused } from '../../core/errors.ts';
import { fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import { getent } from '../accounts/entries.ts';
import type { Probe } from '../contract.ts';
import type { Execution } from '../exec-options.ts';
import type { ExitCodeErrors } from '../exit-codes.ts';
import { removal } from '../files/removal.ts';
import {
  createAndEnter,
  defineSafePath,
  reportUntrusted,
  safePathErrors,
  throwIfUntrusted,
} from '../files/safe-path.ts';
import { withFindings } from '../findings.ts';

export interface Venv {
  readonly path: string;
  readonly user: string | undefined;
  readonly exec: Execution;
}

export interface VenvState {
  /** `other` is a file or a directory with other contents, and `foreign` belongs to another user. */
  readonly type: 'absent' | 'other' | 'foreign' | 'venv';
  readonly isInterrupted: boolean;
  /** The further lines of the probe's output. */
  readonly rows: readonly string[];
}

/** This directory exists while pip changes the environment. */
export const pendingDir = '.konverge-pending';

/** pip may remove the list of a package's files before the files. With this copy, a repeated removal finds them. */
export const savedMetadata: string = `${pendingDir}/metadata.tar`;

/** `-I` keeps the variables and the packages of the user out. */
export const python: Script = sh`"$PWD/bin/python" -I`;

/** An upgrade of the system's Python removes the interpreter, or replaces it by one that looks in another directory. */
const checkInterpreter = sh`set -- lib/python*/site-packages
if [ -L bin/python ] && [ -d "$1" ]; then
  own=$(${python} -S -c 'import sys; print("lib/python%d.%d" % sys.version_info[:2])' 2>/dev/null) || own=none
  [ -d "$own" ] || [ -d "$own"t ] || { own=\${1%/*}; echo "lost \${own#lib/}"; }
fi`;

/** Prints the type and, for an environment, the output of `inspect`. Its programs only ever run as its owner. */
export const probeVenv = ({ path, user, exec }: Venv, inspect: Script): Script => sh`
${defineSafePath()}
enter_dir ${path} 2>/dev/null
case $? in 0) ;; 67) ${reportUntrusted} ;; 69) echo other; exit ;; *) echo absent; exit ;; esac
if [ ! -e pyvenv.cfg ] && [ ! -d ${pendingDir} ]; then
  if [ "$(ls -A)" ]; then echo other; else echo absent; fi
  exit
fi
${user === undefined ? sh`` : sh`[ "$(${getent('passwd', [user])})" ] || { echo foreign; exit; }`}
${exec.readOnly(sh`[ -O . ] && { [ ! -e bin ] || [ -O bin ]; } || { echo foreign; exit; }
echo venv
if [ -d ${pendingDir} ]; then echo interrupted; fi
${checkInterpreter}
${inspect}`)}`;

export function parseVenv(out: Buffer): VenvState {
  throwIfUntrusted(out);
  const [first, ...rows] = out.toString().split('\n');
  const type = (['absent', 'other', 'foreign', 'venv'] as const).find((name) => name === first);
  if (type === undefined) throw new TypeError('unexpected output');
  return { type, isInterrupted: rows[0] === 'interrupted', rows };
}

const foreignOwner = ({ path, user }: Venv): ExitCodeErrors[number] => ({
  message: `${path} does not belong to ${user ?? 'the user who would run pip'}`,
  fix: 'set `user` to its owner, or change the owner first',
});

export function venvError(venv: Venv, { type }: VenvState): KonvergeError | undefined {
  if (type === 'foreign') return refused(foreignOwner(venv).message, foreignOwner(venv));
  if (type !== 'other') return undefined;
  return refused(`${venv.path} is neither a virtual environment nor an empty directory`, {
    fix: `use a directory of its own, such as ${venv.path}/venv`,
  });
}

export function interpreterError({ path }: Venv, { rows }: VenvState): KonvergeError | undefined {
  const interpreter = rows.find((row) => row.startsWith('lost '))?.slice('lost '.length);
  if (interpreter === undefined) return undefined;
  return refused(`${path} was created with ${interpreter}, which its bin/python no longer starts`, {
    fix: `remove the environment, so that the next run creates it again, or install ${interpreter} and link bin/python to it`,
  });
}

/** An existing environment keeps the Python that created it. It is a fault if `interpreter` is another minor version. */
export function withInterpreterCheck(
  probe: Probe<VenvState>,
  { path, exec }: Venv,
  interpreter: string,
): Probe<VenvState> {
  const printVersions = exec.readOnly(sh`minor() { sed -n "s/^$1\([0-9]*\.[0-9]*\).*/\1/p" | head -n 1; }
timeout 5 cat ${`${path}/pyvenv.cfg`} | minor 'version[_a-z]* = '
${interpreter} -V | minor 'Python '`);

  return withFindings(probe, printVersions, ([own, declared]) =>
    declared === undefined || declared === own
      ? []
      : [
          fault('venv-other-python', {
            message: `${path} has Python ${own}, but ${interpreter} is ${declared}`,
            fix: 'remove the environment, so that the next run creates it again',
          }),
        ],
  );
}

export const venvErrors = (venv: Venv): ExitCodeErrors => ({
  ...safePathErrors(venv.path),
  80: { message: `the user ${venv.user} does not exist`, fix: 'create it first with user()' },
  81: foreignOwner(venv),
});

/**
 * A killed pip leaves the old files that it has set aside under names with `~`, and may leave the metadata of a package
 * that it has not finished. The list of files of a finished one includes INSTALLER, which pip writes last.
 */
const defineRepair = sh`${removal}
repair() {
  for entry in "$PWD"/lib/python*/site-packages/~* "$PWD"/lib/python*/site-packages/*.dist-info; do
    case \${entry##*/} in '~'*) ;; *) ! grep -qs 'dist-info/INSTALLER,' "$entry/RECORD" || continue ;; esac
    [ ! -e "$entry" ] || remove_tree "$entry" || return
  done
  [ ! -e ${savedMetadata} ] || tar -xf ${savedMetadata}
}`;

/**
 * Creates the directory if necessary, repairs an interrupted change, and runs `change`. If that fails, pip has undone
 * its own work, so the environment only counts as interrupted after a signal.
 */
export const changeVenv = ({ path, user, exec }: Venv, change: Script): Script => sh`
${defineSafePath()}
${user === undefined ? sh`` : sh`owner=$(id -u -- ${user}):$(id -g -- ${user}) || exit 80`}
${createAndEnter(path, user)} || exit
${user === undefined ? sh`` : sh`if [ -z "$(ls -A)" ]; then chown "$owner" . || exit; fi`}
${exec.command(sh`${defineRepair}
[ -O . ] || exit 81
if [ -d ${pendingDir} ]; then repair || exit; else mkdir ${pendingDir} || exit; fi
export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_INPUT=1
${change}
remove_tree "$PWD"/${pendingDir}`)}`;
