import { existsIn, type NameTable } from '../../../kube/kubeadm/name-table.ts';
import { didYouMean, minorVersion, parseVersion } from '../../../lib/internal.ts';
import { error, type Finding, note } from '../findings.ts';

/** The valid names of one kind, such as the flags of the kubelet. */
export interface Vocabulary<T extends string = string> {
  /** Completes "is not …", such as `a flag of the kubelet`. */
  readonly what: string;
  readonly names: () => NameTable<T>;
  /** The newest minor version whose names are all in the table. */
  readonly newest: number;
}

/** Checks that `version` of the program knows the name. An unknown name is only a note if the version is newer than the table. */
export function checkName({ what, names, newest }: Vocabulary, name: string, version: string): Finding | undefined {
  const known = names().get(name);
  if (known !== undefined && existsIn(known, version)) return undefined;
  const { major, minor } = parseVersion(version);
  const message = `'${name}' is not ${what} in ${minorVersion(version)}`;
  if (known !== undefined) {
    return minor < known.since
      ? error(`${message}: it was added in ${major}.${known.since}`, 'remove it until you have upgraded')
      : error(`${message}: it was removed in ${major}.${known.removed}`, 'remove it');
  }
  const current = [...names()].filter(([, entry]) => existsIn(entry, version)).map(([candidate]) => candidate);
  const fix = didYouMean(name, current) ?? 'check the spelling, or remove it';
  if (minor <= newest) return error(message, fix);
  return note(`'${name}' is not ${what} in ${major}.${newest}, and konverge has no list for later versions`, fix);
}
