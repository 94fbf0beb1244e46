import { type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';

/** Holds the lock, the output and the exit code of the last detached script. */
const stateDir = '/var/lib/konverge/transaction';

/** Exits 0 while a detached script runs. */
export const isDetachedScriptRunning: Script = sh`{ [ -e ${stateDir}/lock ] && ! flock -ns ${stateDir}/lock true; }`;

/** The script itself does not get the lock's descriptor, because a daemon that it starts would keep it. */
const supervisor = sh`sh -c "$1" >${stateDir}/stdout 2>${stateDir}/stderr 8>&-; echo $? >${stateDir}/code`;

const detach = (script: Script): Script => sh`
mkdir -p ${stateDir} && chmod 700 ${stateDir} && exec 8>>${stateDir}/lock && flock 8 || exit 1
: >${stateDir}/stdout && echo 1 >${stateDir}/code || exit 1
setsid -f sh -c ${supervisor.text} sh ${script.text} </dev/null >/dev/null 2>&1 || exit 1
exec 8>&-
flock -s ${stateDir}/lock true &
tail -n +1 -s 0.2 -f --pid=$! ${stateDir}/stdout
wait
cat ${stateDir}/stderr >&2
read -r code <${stateDir}/code
exit "$code"`;

/**
 * Wraps a Writer so that its scripts run to their end in a session of their own, one at a time. A lost connection, a
 * timeout or a killed run then only ends the wait, whereas dpkg and rpm would be stopped between two packages.
 */
export const detached = (host: Writer): Writer => ({
  host: host.host,
  run: (script, options) => host.run(detach(script), options),
  upload: (from, to) => host.upload(from, to),
});
