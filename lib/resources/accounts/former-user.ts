// What a removed user leaves on the host. See former-user.sh.

import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { rootStateDir } from '../../script/state-dir.ts';
import type { Change, Writer } from '../contract.ts';
import { runWithExitCodes } from '../exit-codes.ts';
import { defineSafePath, safePathErrors } from '../files/safe-path.ts';
import { findingsAfter } from '../findings.ts';

const defineFormerUser = shellFile(new URL('./former-user.sh', import.meta.url));

const recordDir = `${rootStateDir}/closed-homes`;
const recordOf = (name: string): string => `${recordDir}/${name}`;
const crontabDir = `${rootStateDir}/replaced-cron/crontabs`;

/** Moving or re-owning a large home takes long. */
export const homeTimeout = 3600;

export const printFormerFiles = (name: string): Script => sh`${defineFormerUser()}
print_former_files ${name}`;

/** Sets `$record` to that of the declared home, whoever had it, or else to that of the user. */
function findRecord(name: string, home: string | undefined): Script {
  const own = sh`record=${recordOf(name)}`;
  if (home === undefined) return own;
  return sh`${own}
for other in ${recordDir}/*; do
  if [ -f "$other" ] && read -r _ _ _ closed <"$other" && [ "$closed" = ${home.replace(/\/+$/, '')} ]; then record=$other; fi
done`;
}

/** Prints `closed-home HOME` if `retireFiles` has closed the user's or the declared home, and it is still closed. */
export const printClosedHome = (name: string, home?: string): Script =>
  sh`${findRecord(name, home)}
[ ! -f "$record" ] || { read -r _ _ _ closed <"$record"
[ "$(stat -c %u:%a "$closed")" != 0:700 ] || printf 'closed-home %s\n' "$closed"; }`;

export const closedHomeOf = (findings: readonly string[]): string | undefined =>
  findingsAfter('closed-home', findings)[0];

export interface FormerFiles {
  /** The home to close. */
  readonly home: string | undefined;
  readonly crontabs: readonly string[];
}

/** `findings` is the output of `printFormerFiles`. */
export const findFormerFiles = (findings: readonly string[], isHomeRemoved: boolean): FormerFiles => ({
  home: isHomeRemoved ? undefined : findingsAfter('open-home', findings)[0],
  crontabs: findingsAfter('crontab', findings),
});

export const listRetirements = ({ home, crontabs }: FormerFiles): readonly Change[] => [
  ...(home === undefined ? [] : [{ path: `close ${home} (root, 0700)` }]),
  ...crontabs.map((path) => ({ path: `move ${path} to ${crontabDir}` })),
];

export async function retireFiles(host: Writer, name: string, { home, crontabs }: FormerFiles): Promise<void> {
  const steps = [
    ...(home === undefined ? [] : [sh`close_home ${name} ${home} ${recordOf(name)} || exit`]),
    ...crontabs.map((path) => sh`retire_crontab ${path} ${crontabDir} || exit`),
  ];
  if (steps.length === 0) return;

  const script = lines(defineSafePath(), defineFormerUser(), ...steps);
  await runWithExitCodes(host, script, safePathErrors(home ?? name), { what: `close the files of ${name}` });
}

export async function openHome(host: Writer, name: string, home: string): Promise<void> {
  // Only the host knows the default home of a new user.
  const script = lines(
    defineSafePath(),
    defineFormerUser(),
    findRecord(name, home),
    sh`home=$(awk -F : -v name=${name} '$1 == name { print $6; exit }' /etc/passwd)
[ "\${home%/}" != ${home} ] || open_home ${name} "$record"`,
  );
  await runWithExitCodes(host, script, safePathErrors(home), { what: `open ${home}`, timeout: homeTimeout });
}
