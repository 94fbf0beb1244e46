import { commandFailed } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import type { Owed } from './pending-restart.ts';
import { type ServiceState, startRecordDir } from './service-probe.ts';
import { unmask } from './unit.ts';

export interface Digests {
  readonly restart: string;
  readonly reload: string;
}

/** How the unit shall become; undefined = it is so already, or may be as it is. */
export interface ServiceTodo {
  readonly masked: boolean | undefined;
  readonly enabled: boolean | undefined;
  readonly running: boolean | undefined;
  readonly owed: Owed | undefined;
}

export interface ServiceWork {
  readonly unit: string;
  readonly todo: ServiceTodo;
  readonly state: ServiceState;
  /** undefined = nothing to compare with, no note is kept */
  readonly digests: Digests | undefined;
  /** false = the unit may die at once again, that is its own affair (kubelet before it is configured) */
  readonly mustStayUp: boolean;
}

/** What the script exits with when systemctl refused; its output then holds the reason and the journal. */
const refusedCode = 91;

/** One round trip. @throws CommandFailed with systemd's words and the unit's last 20 journal lines */
export async function applyService(host: Writer, work: ServiceWork): Promise<void> {
  const script = applyScript(work);
  const result = await host.run(script, { okCodes: [0, refusedCode], what: `systemctl: ${work.unit}` });
  if (result.code === 0) return;
  const [what = '', ...said] = result.stdout.toString().split('\n');
  throw commandFailed(`${work.unit} ${what}`, {
    command: `systemctl: ${work.unit}`,
    ran: script.text,
    said: said.join('\n').trim(),
    fix: mendFor(work),
    touched: true,
  });
}

function mendFor({ unit, state }: ServiceWork): string {
  return state.load === 'not-found'
    ? `install what brings ${unit}, or correct its name`
    : `mend what the journal names (on the host: journalctl -u ${unit}), then run again`;
}

function applyScript({ unit, todo, state, digests, mustStayUp }: ServiceWork): Script {
  const { masked, enabled, running, owed } = todo;
  const id = state.id || unit;
  return lines(
    prelude(unit),
    running === false ? sh`systemctl stop -- ${unit} || refuse 'could not be stopped'` : sh``,
    enabled === false ? sh`{ ${disable(id)}; } || refuse 'could not be disabled'` : sh``,
    masked === true ? sh`systemctl mask -- ${id} || refuse 'could not be masked'` : sh``,
    masked === false ? unmaskScript(unit, id) : sh``,
    enabled === true ? sh`systemctl enable -- ${id} || refuse 'could not be enabled'` : sh``,
    running === true ? startScript(unit) : sh``,
    owed?.how === 'restart' ? restartScript(unit) : sh``,
    owed?.how === 'reload' ? reloadScript(unit) : sh``,
    digests === undefined ? sh`` : noteScript(unit, digests),
    (running === true || owed !== undefined) && mustStayUp ? staysUp(unit, owed?.how === 'reload') : sh``,
  );
}

function prelude(unit: string): Script {
  return sh`
said=$(mktemp) || exit
trap 'rm -f "$said"' EXIT
exec 3>&1 >"$said" 2>&1
property() { systemctl show --value -p "$1" -- ${unit} 2>/dev/null; }
refuse() {
  { printf '%s\n' "$1"; cat "$said"; journalctl -u ${unit} -n 20 --no-pager; } >&3 2>&1
  exit ${refusedCode}
}
if [ "$(property NeedDaemonReload)" = yes ]; then
  systemctl daemon-reload || refuse 'could not be loaded anew by systemd'
fi`;
}

/** What starts it at each boot, and what does so at this one only; each verb alone leaves the other one. */
const disable = (id: string): Script =>
  sh`systemctl disable --runtime --no-reload -- ${id} && systemctl disable -- ${id}`;

const unmaskScript = (unit: string, id: string): Script => sh`
{ ${unmask(id)}; } || refuse 'could not be unmasked'
if [ "$(property LoadState)" = masked ]; then
  systemctl --no-pager cat -- ${unit}; refuse 'is masked by the package that brings it: another unit is to be used'
fi`;

// A start limit that was hit before (failed, start-limit-hit) would refuse the start.
const startScript = (unit: string): Script => sh`
systemctl reset-failed -- ${unit} >/dev/null 2>&1
systemctl start -- ${unit} || refuse 'did not start'`;

const restartScript = (unit: string): Script => sh`
systemctl reset-failed -- ${unit} >/dev/null 2>&1
systemctl restart -- ${unit} || refuse 'did not restart'`;

const reloadScript = (unit: string): Script => sh`
systemctl reload-or-restart -- ${unit} || refuse 'did not reload'`;

/**
 * After every apply: whatever was owed is done by now, and the next start reads all anew. Written before anything that
 * may still fail, as the next run must know what this invocation was started with. `-` = the unit is not up.
 */
function noteScript(unit: string, digests: Digests): Script {
  const path = `${startRecordDir}/${unit}`;
  return sh`
invocation=$(property InvocationID)
mkdir -p ${startRecordDir} && printf '%s %s %s\n' "\${invocation:--}" ${digests.restart} ${digests.reload} > ${path}.new &&
mv -f ${path}.new ${path} || refuse 'is as wished, but the note of it could not be written'`;
}

/**
 * Type=simple counts as started once forked; a program that dies at its first line needs a moment to do so. One of Type=notify has
 * said itself that it is ready, and gets the first moment alone: systemd.service(5). After a reload it need not have said so.
 */
function staysUp(unit: string, isReloaded: boolean): Script {
  return sh`
restarts=$(property NRestarts)
set -- 0.2 0.3 0.5
${isReloaded ? sh`` : sh`case $(property Type) in notify*) set -- 0.2 ;; esac`}
for moment; do
  sleep "$moment"
  case $(property ActiveState) in
    active | reloading) ;;
    *) systemctl --no-pager --lines=0 status -- ${unit}; refuse 'did not stay up after its start' ;;
  esac
done
if [ "$(property NRestarts)" != "$restarts" ]; then refuse 'keeps dying and being restarted'; fi`;
}
