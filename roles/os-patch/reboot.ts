import { asKonvergeError, type Change, type Resource, reboot, type Script, sh } from '../../lib/index.ts';
import {
  globMatcher,
  listUpdateChanges,
  omitUndefined,
  type PendingUpdates,
  type RebootState,
  readBoot,
  readBootTime,
  rebootRequired,
  rpmRebootPackages,
  slowRebootFix,
} from '../../lib/internal.ts';
import type { OsPatchVars } from './vars.ts';

/** Debian's counterparts of `rpmRebootPackages`, apart from the kernel, and the TLS library of sshd and haproxy. */
const debianPackages = ['libc6', 'libssl[0-9]*', 'systemd', 'dbus', 'dbus-broker', 'dbus-daemon', '*-microcode'];

/** dpkg writes these when it unpacks a package. */
const debianFileLists = debianPackages.flatMap((name) => [`${name}.list`, `${name}:*.list`]);

/**
 * Without unattended-upgrades, not even a kernel creates /run/reboot-required on Debian. The time of the installation
 * decides rather than the version, so a host that boots an older kernel on purpose reboots only once.
 */
export const needsReboot: Script = sh`if ( ${rebootRequired}
); then exit 0; fi
[ -e /etc/debian_version ] || exit 1
${readBoot}
${readBootTime}
is_new() { find "$@" -newerct "@$((booted + 1))" ! -newerct now | grep -q .; }
is_new /boot -maxdepth 1 -type f -name 'vmlinu[xz]-*' ||
  is_new /var/lib/dpkg/info '(' -false ${debianFileLists.flatMap((name) => ['-o', '-name', name])} ')'`;

/** Reboots the host if its packages or `rebootOnce` ask for it. */
export function rebooted({ rebootOnce, rebootSeconds }: OsPatchVars): Resource<RebootState> {
  const resource = reboot({ when: needsReboot, seconds: rebootSeconds, ...omitUndefined({ once: rebootOnce }) });
  return {
    ...resource,
    id: 'when required',
    apply: (host, state, prior) =>
      resource.apply(host, state, prior).catch((thrown: unknown) => {
        const error = asKonvergeError(thrown);
        throw error.code === 'TimedOut' ? error.with({ fix: slowRebootFix('patch.rebootSeconds') }) : error;
      }),
    diff(state) {
      const reason = describeRebootReason(state, rebootOnce);
      return reason === undefined ? [] : [{ path: `reboot for ${reason}` }];
    },
  };
}

/** Returns undefined if no reboot is needed. */
export function describeRebootReason(state: RebootState, rebootOnce: string | undefined): string | undefined {
  if (state.isRequired) return 'updated packages';
  return state.once === 'pending' ? rebootOnce : undefined;
}

/** For `--check`: predicts whether the updates will make a reboot necessary. Any package may ask for one. */
export function predictReboot(pending: PendingUpdates): readonly Change[] {
  if (listUpdateChanges(pending).length === 0) return [];
  const globs = pending.manager === 'apt' ? ['linux-image-*', ...debianPackages] : rpmRebootPackages;
  const matchers = globs.map((glob) => globMatcher(glob));
  const causes = (pending.plan?.packages ?? [])
    .map(({ name }) => name)
    .filter((name) => matchers.some((matches) => matches(name)));
  return causes.length > 0
    ? [{ path: `reboot for ${causes.join(', ')}` }]
    : [{ path: 'reboot if a package asks for it', dependsOn: 'pkgUpgrade all packages' }];
}
