// A package's script may add a source list that conflicts with another, after which apt rejects all of them.

import { type Fault, fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import { setFinalCheck } from '../final-checks.ts';
import { nonEmptyLines } from '../parse.ts';

/** Prints nothing if apt can read its lists. Otherwise it prints apt's error, and the files that have the source it names. */
const printUnreadableSources: Script = sh`error=$(apt-get indextargets --no-release-info 2>&1 >/dev/null) && exit 0
printf '%s\n' "$error" | grep '^E: '
uri=$(printf '%s\n' "$error" | sed -n 's|.* regarding source [a-z+]*:/*\([^ ]*[^ /]\).*|\1|p' | head -n 1)
[ -z "$uri" ] || grep -lsF -e "$uri" -- /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources
exit 0`;

function judgeSources(output: Buffer): readonly Fault[] {
  const [error, ...rest] = nonEmptyLines(output.toString());
  if (error === undefined) return [];

  const files = rest.filter((row) => row.startsWith('/')).join(' and ');
  return [
    fault('apt-sources-unreadable', {
      message: `apt cannot read its sources after a transaction: ${error.replace(/^E: /, '')}`,
      fix:
        files === ''
          ? 'correct or remove that file'
          : `keep only one definition of that source in ${files}; absent() after pkg() removes the one that a package adds`,
    }),
  ];
}

/** Asks apt when the run ends, so that a later step can remove the list that a package has added. */
export const checkAptSourcesAtEnd = (host: string): void =>
  setFinalCheck(host, 'apt sources', { script: printUnreadableSources, judge: judgeSources });
