import { setTimeout as sleep } from 'node:timers/promises';
import { commandFailed, KonvergeError, timedOut } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { withQuery } from '../query.ts';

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
if [ "$state" != stopping ]; then
  (${beforeReboot}
  ) >/dev/null || exit ${rejectedCode}
  systemctl reboot || [ "$(systemctl is-system-running 2>/dev/null)" = stopping ] || exit ${rejectedCode}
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

async function attempt(host: Writer, script: Script): Promise<string> {
  const options = { what: 'reboot', timeout: 30, okCodes: [0, rejectedCode], secret: true };
  const result = await host.run(script, options).catch((error: unknown) => {
    if (error instanceof KonvergeError && transientErrors.has(error.code)) return undefined;
    throw error;
  });
  if (result === undefined) return 'unreachable';
  if (result.code === 0) return result.stdout.toString().trim();
  throw commandFailed('cannot reboot the host', {
    said: result.stderr.toString().trim(),
    fix: 'check systemd-inhibit --list and the journal on the host',
  });
}
