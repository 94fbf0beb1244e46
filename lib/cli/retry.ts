import type { WorkTracker } from '../engine/remaining-work.ts';
import type { RunEvent, Stop } from '../report/events.ts';

/** The parts of a prepared run that decide how it can be retried. */
interface RetriedRun {
  readonly flags: { readonly out?: string | undefined };
  readonly guard?: unknown;
  readonly needsConsent?: boolean;
  readonly plan?: unknown;
  readonly resumed?: unknown;
}

export interface RetryAdvisor {
  show(event: RunEvent): void;
  /** Returns the hosts for which the same command with `--limit` would complete the run, if there are such hosts. */
  limit(stop: Stop | undefined): readonly string[] | undefined;
}

export function createRetryAdvisor(
  { flags, guard, needsConsent, plan, resumed }: RetriedRun,
  work: Pick<WorkTracker, 'hosts'>,
): RetryAdvisor {
  // `--plan` and `--resume` refuse `--limit`, and `--out` would save a plan for only these hosts.
  const acceptsLimit = plan === undefined && resumed === undefined && flags.out === undefined;
  // These playbooks treat their hosts as a whole. With `--limit`, they skip work, refuse to run or act differently.
  let areHostsIndependent = guard === undefined && needsConsent !== true;
  let hasFailures = false;
  return {
    show(event) {
      if (event.type !== 'host-failed') return;
      hasFailures = true;
      // A finding about one host may come from a role on another, which `--limit` would leave out.
      if (event.error.details.findings?.some(({ host }) => host !== undefined)) areHostsIndependent = false;
    },
    limit(stop) {
      const { done, incomplete } = work.hosts();
      if (!acceptsLimit || !areHostsIndependent || !hasFailures) return undefined;
      // If every host has failed, a list of them adds nothing.
      return incomplete.length > 0 && (done.length > 0 || stop !== undefined) ? incomplete : undefined;
    },
  };
}
