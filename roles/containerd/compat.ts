// What this role keeps for programs that were written for earlier releases, and for hosts that those have configured.

import type { ZodType } from 'zod';
import { configPath } from '../../kube/containerd/directories.ts';
import { proxyFile } from '../../kube/containerd/proxy.ts';
import { passToRollback } from '../../kube/earlier-copies.ts';
import { type RoleWithDefaults, withDefaults } from '../../kube/with-defaults.ts';
import { type AnyResource, type Context, command, lines, type Role, sh } from '../../lib/index.ts';
import { backupDir, discardBackups, restoreFiles, startedAfter, withQuery } from '../../lib/internal.ts';
import { checkCri } from './cri.ts';
import { recordedRegistries, removeLeftoverRegistries, withoutPasswordsInBackups } from './leftovers.ts';
import { unitName } from './unit.ts';
import { type ContainerdVars, containerdVars } from './vars.ts';

/** Only sets the role's `schema` to `containerdVars`, which earlier programs extend. A new var needs no change here. */
export const withCompatSchema = <Input extends ZodType>(
  role: Role<Input>,
): RoleWithDefaults<typeof containerdVars, Input> => withDefaults(containerdVars, role);

/** What the role does about the registries and passwords that were removed from the vars. */
interface Leftovers {
  /** Records the hosts.toml files, and goes before them. */
  readonly record: readonly AnyResource[];
  /** Returns config.toml's resource, which also removes the passwords from its backups. */
  withoutPasswordsInBackups(config: AnyResource): AnyResource;
  /** Removes the hosts.toml files of other registries. */
  remove(context: Context): Promise<void>;
}

/** Without `undoDropped`, leftovers stay on the host, and nothing is recorded. */
export function trackLeftovers({ undoDropped }: ContainerdVars, hostsFiles: readonly AnyResource[]): Leftovers {
  if (undoDropped === undefined)
    return { record: [], withoutPasswordsInBackups: (config) => config, remove: () => Promise.resolve() };

  return {
    record: [recordedRegistries(hostsFiles)],
    withoutPasswordsInBackups,
    remove: (context) => removeLeftoverRegistries(context, hostsFiles, undoDropped),
  };
}

const requiredPaths = [configPath, `/etc/systemd/system/${unitName}`];
const paths = [...requiredPaths, proxyFile];

const wasFirstInstallation = sh`(for copy in ${requiredPaths.map(backupDir)}; do [ ! -e "$copy/absent" ] || exit 0; done; exit 1)`;
const hasLoadedFiles = sh`${startedAfter(unitName, requiredPaths)} && { [ ! -e ${proxyFile} ] || ${startedAfter(unitName, [proxyFile])}; }`;
const isHealthy = sh`(${checkCri}) >/dev/null 2>&1`;

const passCopies = passToRollback(unitName, {
  save: sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$copy" ] || cp -a "$copy" "$saved" || exit; done`,
  restore: lines(
    sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$saved/\${copy##*/}" ] || cp -aT "$saved/\${copy##*/}" "$copy" || exit; done`,
    restoreFiles(paths),
    sh`[ -z "$unrestored" ]`,
  ),
  hasLoadedFiles,
});

const finished = command("finish an interrupted change of containerd's settings", {
  changes: [{ path: 'keep the previous settings for a rollback, unless containerd works with the new ones' }],
  unless: sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$copy" ] || exit 1; done`,
  run: sh`trap '' HUP PIPE
${wasFirstInstallation} || { ${isHealthy} && ${hasLoadedFiles}; } || ${passCopies} || exit
${discardBackups(paths)}`,
});

/** 0.18 and 0.19 kept containerd's previous files under `backupDir`, where a killed run has left them. */
export const finishLegacyRollback: AnyResource = {
  ...finished,
  // A saved plan would refuse it as a change.
  effect: 'temporary',
  probe: withQuery({ kind: 'fixed', output: 'yes\n' }, finished.probe),
};
