import { type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource, Writer } from '../contract.ts';
import { onlyRootCan } from '../needs-root.ts';
import { kindWithTraits } from '../traits.ts';
import { aptDownloadUpgrades, aptUpgradeExcept, hasUnfinishedDpkgRun } from './apt.ts';
import { dnfDownloadUpgrades, dnfUpgradeExcept } from './dnf.ts';
import { explainUpgrade, upgradeChanges } from './package.ts';
import { upgradePlan } from './package-plan.ts';
import { type PackageState, packageProbe } from './package-probe.ts';

// Operating system updates in two steps, so that a host need not be out of service during the download.

export interface PendingUpdates extends PackageState {
  /** Whether an earlier transaction is still running, or was interrupted. */
  readonly isUnfinished: boolean;
}

/** Asks the repositories for the updates of all packages, except held ones and those that match a glob of `exclude`. */
export function pendingUpdatesProbe(exclude: readonly string[]): Probe<PendingUpdates> {
  const plan = { name: 'upgrade', script: upgradePlan('all', exclude) };
  const probe = packageProbe({ names: [], plan, alone: true });
  return {
    script: sh`if ${isDetachedScriptRunning} || { [ -s /var/lib/dpkg/status ] && ${hasUnfinishedDpkgRun}; }; then echo unfinished; else echo finished; fi
${probe.script}`,
    parse(out) {
      const end = out.indexOf('\n');
      return { ...probe.parse(out.subarray(end + 1)), isUnfinished: out.toString('utf8', 0, end) === 'unfinished' };
    },
  };
}

export function listUpdateChanges(pending: PendingUpdates): readonly Change[] {
  if (!pending.isUnfinished) return upgradeChanges(pending);
  // apt cannot plan in this state, which says nothing about the repositories.
  const upgrades = pending.plan?.failed === true ? [] : upgradeChanges(pending);
  return [{ path: 'finish an interrupted package transaction' }, ...upgrades];
}

/**
 * Builds a resource that applies once if anything was pending. It does not ask the repositories again, which is slow,
 * and would find a difference whenever they have changed in the meantime.
 */
function once(id: string, pending: PendingUpdates, apply: Resource<undefined>['apply']): Resource<undefined> {
  const self: Resource<undefined> = {
    ...kindWithTraits('pkgUpgrade', { installsPackages: true }),
    id,
    needsRoot: onlyRootCan('manage packages'),
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_state, prior) => (prior.changed(self) ? [] : listUpdateChanges(pending)),
    apply,
  };
  return self;
}

/** Refreshes the package lists and fills the package cache, which does not count as a change. */
export function updatesDownloaded(pending: PendingUpdates, exclude: readonly string[]): Resource<undefined> {
  const download = pending.manager === 'apt' ? aptDownloadUpgrades : dnfDownloadUpgrades;
  const resource = once('download', pending, (host) => download(host, exclude));
  return Object.assign(resource, { effect: 'temporary' as const });
}

/** Installs the updates after `updatesDownloaded`. The transaction runs to its end even if the run does not. */
export function updatesInstalled(pending: PendingUpdates, exclude: readonly string[]): Resource<undefined> {
  const upgrade = pending.manager === 'apt' ? aptUpgradeExcept : dnfUpgradeExcept;
  const resource = once('all packages', pending, (host) => upgrade(detached(host), exclude));
  const explain: Resource<undefined>['explain'] = (host, changes, run) => explainUpgrade(host, changes, run, exclude);
  return Object.assign(resource, { explain });
}

/** Holds the lock, the output and the exit code of the last detached script. */
const stateDir = '/var/lib/konverge/transaction';

/** Exits 0 while a detached script runs. */
const isDetachedScriptRunning: Script = sh`{ [ -e ${stateDir}/lock ] && ! flock -ns ${stateDir}/lock true; }`;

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
