// What a program is, and what several programs share.

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { command, type Ensurable, type RoleContext, sh } from 'konverge';

export type Role = (context: RoleContext) => Promise<unknown>;

/** One invocation of a playbook with one role, on a local host. */
export interface Run {
  readonly role: Role;
  readonly flags?: readonly string[];
  /** The run must fail, and the last release prints this text. Otherwise it must exit 0. */
  readonly failsWith?: string;
}

export interface Program extends Run {
  /** The existing files, which date from 2020. The role's directory is /srv/role, and the vars are in /srv/group_vars. */
  readonly files?: Readonly<Record<string, string | Buffer>>;
  /** A script that prepares the host once the files are written. */
  readonly setup?: string;
  /** The run before the update: the last release makes it, and each side continues from its result. */
  readonly previous: Partial<Run> & {
    /** A role that the last release has converged before that. */
    readonly after?: Role;
  };
  /** A script that prints results other than files. */
  readonly inspect?: string;
  /** Without this, a program that succeeds must have a result, so that a mistake in it cannot pass as "no difference". */
  readonly changesNothing?: true;
  readonly needsApiServer?: true;
}

/** A role with one `ensure` call. The resources are created in the role, where `from` can find its files. */
export const ensures =
  (resources: () => Ensurable): Role =>
  ({ ensure }) =>
    ensure(resources());

/** Exists during a `previous` run. */
export const previousRunMarker = '/run/previous';

/** Fails a `previous` run, and does nothing in the run after it. */
export const interruption = (): Ensurable =>
  command('interruption', { unless: sh`[ ! -e ${previousRunMarker} ]`, run: sh`false` });

/** A setup script that gives the one unit of the systemctl stub a state. An active one was started in 2021. */
export const unitIs = (active: 'active' | 'inactive', file = 'enabled'): string => `cat >"$MEMORY/unit" <<END
LoadState=loaded
ActiveState=${active}
UnitFileState=${file}
InvocationID=first
ExecMainStartTimestamp=Fri 2021-01-01 00:00:00.000000 UTC
END`;

/** The URL and checksum of an archive in /srv/fixtures. */
export const served = (name: 'tool.tar.gz' | 'tool.zip') => ({
  urls: [`${process.env['FIXTURES_URL']}/${name}`],
  sha256: hash('sha256', readFileSync(`/srv/fixtures/${name}`)),
});
