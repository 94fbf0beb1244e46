import type { RunEvent } from '../report/events.ts';

interface NamedHost {
  readonly name: string;
}

/** The parts of a prepared play that give the number of roles on each host. */
interface RetriedPlay {
  readonly hosts: readonly NamedHost[];
  stepsOn(host: NamedHost): readonly unknown[];
}

/** The parts of a prepared run that decide how it can be retried. */
interface RetriedRun {
  readonly plays: readonly RetriedPlay[];
  readonly guard?: unknown;
  readonly needsConsent?: boolean;
  readonly plan?: unknown;
  readonly resumed?: unknown;
}

export interface RetryAdvisor {
  show(event: RunEvent): void;
  /** Returns whether the same command with `--limit` for the failed hosts would complete the run, and save work. */
  readonly canUseLimit: () => boolean;
}

export function createRetryAdvisor({ plays, guard, needsConsent, plan, resumed }: RetriedRun): RetryAdvisor {
  // `--plan` and `--resume` refuse `--limit`.
  const acceptsLimit = plan === undefined && resumed === undefined;
  // These playbooks treat their hosts as a whole. With `--limit`, they skip work, refuse to run or act differently.
  let areHostsIndependent = guard === undefined && needsConsent !== true;
  const completedRoles = new Map<string, number>();
  const failedHosts = new Set<string>();
  return {
    show(event) {
      if (event.type === 'role-end') completedRoles.set(event.host, (completedRoles.get(event.host) ?? 0) + 1);
      if (event.type !== 'host-failed') return;
      failedHosts.add(event.host);
      // A finding about one host may come from a role on another, which `--limit` would leave out.
      if (event.error.details.findings?.some(({ host }) => host !== undefined)) areHostsIndependent = false;
    },
    canUseLimit() {
      const others = [...countRoles(plays)].filter(([host]) => !failedHosts.has(host));
      // A failure can stop the run, and so leave work on the other hosts.
      const areOthersDone = others.every(([host, count]) => (completedRoles.get(host) ?? 0) >= count);
      return acceptsLimit && areHostsIndependent && others.length > 0 && areOthersDone;
    },
  };
}

function countRoles(plays: readonly RetriedPlay[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const play of plays) {
    for (const host of play.hosts) counts.set(host.name, (counts.get(host.name) ?? 0) + play.stepsOn(host).length);
  }
  return counts;
}
