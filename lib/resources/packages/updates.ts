import { sh } from '../../script/sh.ts';
import type { Change, Probe, Resource } from '../contract.ts';
import { aptDownloadUpgrades, aptUpgradeExcept, hasUnfinishedDpkgRun } from './apt.ts';
import { detached, isDetachedScriptRunning } from './detached.ts';
import { dnfDownloadUpgrades, dnfUpgradeExcept } from './dnf.ts';
import { upgradeChanges } from './package.ts';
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
    kind: 'pkgUpgrade',
    id,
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
  return Object.assign(resource, { gate: true });
}

/** Installs the updates after `updatesDownloaded`. The transaction runs to its end even if the run does not. */
export function updatesInstalled(pending: PendingUpdates, exclude: readonly string[]): Resource<undefined> {
  const upgrade = pending.manager === 'apt' ? aptUpgradeExcept : dnfUpgradeExcept;
  return once('all packages', pending, (host) => upgrade(detached(host), exclude));
}
