import { badInput, refused } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { scaledTimeout } from '../../script/timeout.ts';
import { parseLogin, printLogin } from '../accounts/login.ts';
import type { AnyResource, Ensurable, PriorChanges, Resource } from '../contract.ts';
import { listResources } from '../ensurable.ts';
import { evidenceOf } from '../evidence.ts';
import { shortHash, stampPath } from '../handlers/watch.ts';
import { withQuery } from '../query.ts';
import { conditionProbe } from '../unless.ts';
import { readBoot, rebootAndWait } from './reboot-apply.ts';

/** The host reboots if any condition holds. Without one, it reboots if its packages ask for that. */
export interface RebootOptions {
  /** A read-only check that exits 0 if a reboot is needed. It must fail after the reboot. */
  readonly when?: Script;
  /** Reboots after any of these resources has changed. */
  readonly on?: readonly Ensurable[];
  /** Reboots once for each value, such as a date or a ticket number. */
  readonly once?: string;
  /** The time that the host may take to come back. Default: 600. */
  readonly seconds?: number;
}

/** `unseen` if the host has no record of a change, and `done` if it has rebooted since. */
type Progress = 'unseen' | 'pending' | 'done';

export interface RebootState {
  readonly isController: boolean;
  /** Identifies the current boot. */
  readonly boot: string;
  /** `seconds`, scaled by the host's `timeoutMultiplier`. */
  readonly limit: number;
  readonly isRequired: boolean;
  readonly once: Progress;
  /** One for each resource of `on`. */
  readonly changes: readonly Progress[];
}

/** Holds a file for each cause, with the boot in which the reboot was requested. Any other boot means that it happened. */
const recordDir = '/var/lib/konverge/reboots';

/** Sets `$booted` to the time at which PID 1 started. That is later than the kernel's boot in a container. */
export const readBootTime = sh`booted=$(($(sed -n 's/^btime //p' /proc/stat) + \${boot##*/} / 100))`;

/** The packages that `dnf needs-restarting -r` checks. */
export const rpmRebootPackages: readonly string[] =
  'kernel kernel-core kernel-rt kernel-uek glibc linux-firmware systemd dbus dbus-broker dbus-daemon microcode_ctl'.split(
    ' ',
  );

/** Exits 0 if packages ask for a reboot. Debian's create the file. */
export const rebootRequired: Script = sh`[ ! -e /run/reboot-required ] || exit 0
[ ! -e /etc/debian_version ] || exit 1
${readBoot}
${readBootTime}
for installed in $(rpm -q --qf '%{INSTALLTIME}\n' ${rpmRebootPackages} | grep -x '[0-9]*'); do
  if [ "$installed" -gt "$booted" ] && [ "$installed" -le "$(date +%s)" ]; then exit 0; fi
done
exit 1`;

/**
 * Reboots the host if that is needed, and waits until it has booted. The connection, the lock and the facts are then
 * renewed. The need is derived from the host, so an interrupted run neither loses nor repeats a reboot.
 * @throws BadInput for an invalid option; Refused on the controller itself; TimedOut if the host does not come back
 */
export function reboot(options: RebootOptions = {}): Resource<RebootState> {
  const {
    on,
    once,
    seconds = 600,
    when = on === undefined && once === undefined ? rebootRequired : sh`false`,
  } = options;
  checkOptions(when, once, seconds);
  const watched = listResources(on ?? []);
  const causes = causesScript(once, watched);
  const id = [options.when && 'when needed', on && 'after changes', once].filter(Boolean).join(', ') || 'when required';
  const self: Resource<RebootState> = {
    kind: 'reboot',
    id,
    probe: withQuery(
      { kind: 'reboot', isDefault: when === rebootRequired, hasOnce: once !== undefined },
      rebootProbe(when, causes, seconds),
    ),
    diff(state, prior) {
      const reasons = [
        ...(state.isRequired ? [when === rebootRequired ? 'updated packages' : 'its condition'] : []),
        ...(state.once === 'pending' ? [`${once}`] : []),
        ...watched.filter((resource, i) => isPending(resource, state.changes[i], prior, self)).map((cause) => cause.id),
      ];
      return reasons.length === 0 ? [] : [{ path: `reboot for ${reasons.join(', ')}` }];
    },
    async apply(host, { isController, boot, limit }) {
      if (isController) {
        throw refused('this host is the controller, so a reboot would end the run', { fix: 'reboot it after the run' });
      }
      const record = sh`mkdir -p ${recordDir} || exit
on_pending() { echo "$boot" >"$1" && sync -d "$1" || exit; }
${causes}`;
      await rebootAndWait(host, { boot, limit, beforeReboot: record });
    },
    evidence: evidenceOf(id),
    watches: watched.map((resource) => ({ resource, stamp: true, backup: false })),
    invalidatesFacts: true,
  };
  return self;
}

function checkOptions(when: Script, once: string | undefined, seconds: number): void {
  if (typeof when.text !== 'string') throw badInput('reboot: when must be a script', { fix: 'write when: sh`test …`' });
  if (once !== undefined && !/^\P{Cc}+$/u.test(once)) {
    throw badInput('reboot: once must be one line of text', { fix: 'use a date or a ticket number' });
  }
  if (!Number.isSafeInteger(seconds) || seconds < 1) {
    throw badInput(`reboot: seconds is ${seconds}`, { fix: 'use a positive whole number' });
  }
}

const isPending = (
  resource: AnyResource,
  progress: Progress | undefined,
  prior: PriorChanges,
  self: AnyResource,
): boolean =>
  progress === 'pending' ||
  (prior.changed(resource) && (prior.check === true || (progress === 'unseen' && !prior.changed(self))));

/** Prints the `Progress` of `once` and of each resource, and calls `on_pending RECORD`. It needs `$boot`. */
const causesScript = (once: string | undefined, watched: readonly AnyResource[]): Script =>
  lines(
    sh`progress() {
  requested=$boot
  if [ -s ${recordDir}/"$1" ]; then read -r requested <${recordDir}/"$1"; fi
  if [ "$requested" = "$boot" ]; then on_pending ${recordDir}/"$1"; echo pending; else echo done; fi
}`,
    once === undefined ? sh`echo unseen` : sh`progress ${shortHash(once)}`,
    watched.length === 0 ? sh`` : readBootTime,
    sh`for stamp in ${watched.map(stampPath)}; do
  if [ ! -s "$stamp" ]; then echo unseen
  elif [ "$(stat -c %Y "$stamp")" -lt "$booted" ]; then echo done
  else read -r change <"$stamp"; progress "$change"; fi
done`,
  );

function rebootProbe(when: Script, causes: Script, seconds: number): Resource<RebootState>['probe'] {
  const script = sh`
${printLogin}
${conditionProbe(when).script}
${readBoot}
echo "$boot"
echo ${scaledTimeout(seconds)}
on_pending() { :; }
${causes}`;
  const toProgress = (word: string | undefined): Progress => (word === 'pending' || word === 'done' ? word : 'unseen');
  const parse = (out: Buffer): RebootState => {
    const [login, required, boot = '', limit, once, ...changes] = out.toString().trimEnd().split('\n');
    return {
      isController: parseLogin(login).user === undefined,
      boot,
      limit: Number(limit),
      isRequired: required === 'yes',
      once: toProgress(once),
      changes: changes.map(toProgress),
    };
  };
  return { script, parse };
}
