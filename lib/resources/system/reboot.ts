import { setTimeout as sleep } from 'node:timers/promises';
import { badInput, commandFailed, KonvergeError, refused, timedOut } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { rootStateDir } from '../../script/state-dir.ts';
import { scaledTimeout } from '../../script/timeout.ts';
import { parseLogin, printLogin } from '../accounts/login.ts';
import type { AnyResource, Ensurable, PriorChanges, Resource, Writer } from '../contract.ts';
import { listResources } from '../ensurable.ts';
import { evidenceOf } from '../evidence.ts';
import { type Findings, findingsOf, withFindings } from '../findings.ts';
import { listStamps, shortHash, stampPathOfKey } from '../handlers/watch.ts';
import { stdoutUnlessLost } from '../incomplete-output.ts';
import { onlyRootCan } from '../needs-root.ts';
import { checkOnce } from '../once.ts';
import { withQuery } from '../query.ts';
import { conditionProbe } from '../unless.ts';
import { hasExpectedKernel, listKernelFaults, printNewKernels } from './new-kernels.ts';

/** Sets `$boot` to the kernel's boot id and the start time of PID 1. In a container, only the latter changes. */
export const readBoot: Script = sh`read -r boot </proc/sys/kernel/random/boot_id && read -r init </proc/1/stat || exit
boot=$boot/$(set -- \${init##*) }; shift 19; echo "$1")`;

interface RebootRequest {
  /** The boot to end. */
  readonly boot: string;
  /** In seconds. */
  readonly limit: number;
  /** Runs in that boot, before the request. It may run more than once. */
  readonly beforeReboot: Script;
}

export const slowRebootFix = (setting: string): string =>
  `look at its console, or at systemctl list-jobs; for a slow host, raise \`${setting}\``;

const rejectedCode = 65;
/** The errors of a host that is shutting down or booting. */
const transientErrors: ReadonlySet<string> = new Set(['ConnectionLost', 'TimedOut', 'BecomeFailed', 'CommandFailed']);

/**
 * Repeats one script until the host has booted again. It requests the reboot only in the old boot, so it does not matter
 * whether a request was lost with the connection. The session reconnects and takes the host's lock again.
 */
export async function rebootAndWait(host: Writer, { boot, limit, beforeReboot }: RebootRequest): Promise<void> {
  const script = sh`
${readBoot}
state=$(systemctl is-system-running 2>/dev/null)
if [ "$boot" != ${boot} ]; then
  case $state in running | degraded | maintenance) echo booted ;; *) echo starting ;; esac
  exit 0
fi
if [ "$state" != stopping ] && ! ${isShutdownDelayed}; then
  (${beforeReboot}
  ) >/dev/null || exit ${rejectedCode}
  systemctl reboot || ${isShutdownDelayed} || [ "$(systemctl is-system-running 2>/dev/null)" = stopping ] || exit ${rejectedCode}
fi
echo stopping`;
  withQuery({ kind: 'fixed', output: 'booted' }, { script });

  const deadline = performance.now() + limit * 1000;
  let status = 'stopping';
  while (performance.now() < deadline) {
    status = await attempt(host, script);
    if (status === 'booted') return;
    await sleep(1000);
  }

  throw timedOut(`the host did not finish its reboot within ${limit} s: it is ${status}`, {
    fix: slowRebootFix('seconds'),
    touched: true,
  });
}

/** While an inhibitor such as unattended-upgrades delays a reboot, the system is still `running`, and logind refuses another. */
const isShutdownDelayed = sh`[ "$(busctl get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager PreparingForShutdown 2>/dev/null)" = 'b true' ]`;

async function attempt(host: Writer, script: Script): Promise<string> {
  const options = { what: 'reboot', timeout: 30, okCodes: [0, rejectedCode], secret: true };
  const result = await host.run(script, options).catch((error: unknown) => {
    if (error instanceof KonvergeError && transientErrors.has(error.code)) return undefined;
    throw error;
  });
  if (result === undefined) return 'unreachable';
  if (result.code === 0) return stdoutUnlessLost(result).trim() || 'unreachable';
  throw commandFailed('cannot reboot the host', {
    said: result.stderr.toString().trim(),
    fix: 'check systemd-inhibit --list and the journal on the host',
  });
}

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

export interface RebootState extends Findings {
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
const recordDir = `${rootStateDir}/reboots`;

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
 * @example
 * ```ts
 * const blacklist = file('/etc/modprobe.d/nouveau.conf', { content: 'blacklist nouveau\n' });
 * await ensure(blacklist, reboot({ on: [blacklist] }));
 * ```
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
  const id = [options.when && 'when needed', on && 'after changes', once].filter(Boolean).join(', ') || 'when required';
  const stamps = watched.map((resource) =>
    listStamps(resource, { kind: 'reboot', id }).map(({ key }) => stampPathOfKey(key)),
  );
  const causes = causesScript(once, stamps);
  const probe = withQuery(
    { kind: 'reboot', isDefault: when === rebootRequired, hasOnce: once !== undefined },
    rebootProbe(when, causes, seconds),
  );

  const self: Resource<RebootState> = {
    kind: 'reboot',
    id,
    needsRoot: onlyRootCan('reboot the host'),
    probe:
      when === rebootRequired
        ? withFindings(probe, lines(readBoot, readBootTime, printNewKernels), listKernelFaults)
        : probe,
    diff(state, prior) {
      const isRequired = state.isRequired || hasExpectedKernel(findingsOf(state));
      const reasons = [
        ...(isRequired ? [when === rebootRequired ? 'updated packages' : 'its condition'] : []),
        ...(state.once === 'pending' ? [`${once}`] : []),
        ...watched.filter((resource, i) => isPending(resource, state.changes[i], prior, self)).map((cause) => cause.id),
      ];
      return reasons.length === 0 ? [] : [{ path: `reboot for ${reasons.join(', ')}` }];
    },
    async apply(host, { isController, boot, limit }) {
      if (isController) {
        throw refused('this host is the controller or a container, so a reboot would end the run', {
          fix: 'reboot it after the run',
        });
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
  if (once !== undefined) checkOnce('reboot', once, 'use a date or a ticket number');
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

/** Prints the `Progress` of `once` and of each resource's stamps, and calls `on_pending RECORD`. It needs `$boot`. */
const causesScript = (once: string | undefined, stamps: readonly (readonly string[])[]): Script =>
  lines(
    sh`progress() {
  requested=$boot
  if [ -s ${recordDir}/"$1" ]; then read -r requested <${recordDir}/"$1"; fi
  if [ "$requested" = "$boot" ]; then on_pending ${recordDir}/"$1"; echo pending; else echo done; fi
}`,
    once === undefined ? sh`echo unseen` : sh`progress ${shortHash(once)}`,
    stamps.length === 0
      ? sh``
      : sh`${readBootTime}
progress_of_stamps() {
  result=unseen
  for stamp; do
    [ -s "$stamp" ] || continue
    state='done'
    if [ "$(stat -c %Y "$stamp")" -ge "$booted" ]; then read -r change <"$stamp"; state=$(progress "$change") || exit; fi
    [ "$result" = pending ] || result=$state
  done
  echo "$result"
}`,
    ...stamps.map((paths) => sh`progress_of_stamps ${paths}`),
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
