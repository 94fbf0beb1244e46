import { type KonvergeError, refused } from '../../core/errors.ts';
import { trimTrailingSlashes } from '../../core/paths.ts';
import { type Script, sh } from '../../script/sh.ts';

/** A list of apt's that is to stand among others. */
export interface AptList {
  /** below /etc/apt/sources.list.d */
  readonly path: string;
  readonly text: string;
  readonly uris: readonly string[];
  /** false: /etc/apt/sources.list is replaced together with it */
  readonly besideMain?: boolean;
}

/**
 * apt reads all lists or none: one repository with two keys is enough for none. Prints the files that name the same
 * repository and what apt says of all together, or nothing. Only where there is such a file is apt asked at all, by a folder of
 * links in /tmp.
 */
export function aptConflictsScript({ path, text, uris, besideMain = true }: AptList): Script {
  const main = besideMain ? '/etc/apt/sources.list' : '/dev/null';
  const hosts = uris.flatMap((uri) => ['-e', trimTrailingSlashes(uri.replace(/^[a-z+]+:\/*/, ''))]);
  return sh`
others=$(grep -lsF ${hosts} -- ${main} /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources | grep -vxF -e ${path})
if [ "$others" ] && parts=$(mktemp -d); then
  for each in /etc/apt/sources.list.d/*; do if [ "$each" != ${path} ]; then ln -s "$each" "$parts/"; fi; done
  printf %s ${text} >"$parts/"${path.slice(path.lastIndexOf('/') + 1)}
  said=$(apt-get -o Dir::Etc::sourcelist=${main} -o Dir::Etc::sourceparts="$parts" indextargets 2>&1 >/dev/null) ||
    printf '%s\n' $others '' "$said"
  rm -rf "$parts"
fi`;
}

/** dnf takes the first section of a name and leaves out all others. Prints the other files that have one of `names`. */
export const dnfConflictsScript = (path: string, names: readonly string[]): Script => sh`
grep -ls ${names.flatMap((name) => ['-e', `^\\[${name.replaceAll('.', '\\.')}\\]`])} -- /etc/dnf/dnf.conf /etc/yum.repos.d/*.repo /etc/yum/repos.d/*.repo \
  /etc/distro.repos.d/*.repo | grep -vxF -e ${path}`;

/** What the answer of one of these means for what is to be placed; undefined = it stands well among the others. */
export function repoConflictError(what: string, answer: string): KonvergeError | undefined {
  const [files = '', said = ''] = answer.trim().split('\n\n');
  if (files === '') return undefined;
  const named = files.split('\n').join(' and ');
  const why = said === '' ? 'dnf takes only one of them' : 'apt can then read no list at all';
  return refused(`${what} is described in ${named} too, otherwise than here: ${why}`, {
    ...(said === '' ? {} : { said }),
    fix: `take it out of ${named} (konverge brings a description of its own), then run again`,
  });
}
