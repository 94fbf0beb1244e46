import { asKonvergeError } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';
import type { Facts } from '../resources/facts/facts.ts';
import type { Needs } from '../resources/needs.ts';
import { assumedFacts, type OfflineRun, runOffline } from './offline.ts';
import { stepsFor } from './select-plays.ts';

/** What tells one kind of machine from another where packages and programs are chosen. */
export type Machine = Pick<Facts, 'arch'> & Pick<Facts['os'], 'family'>;

/**
 * What these plays take from beyond the hosts, were all of them such machines: every role is rehearsed, nothing is contacted. A role that
 * refuses such a machine takes nothing there: only a host of Debian serves a bundle.
 */
export async function collectNeeds(
  plays: readonly Play[],
  inventory: readonly HostView[],
  { arch, family }: Machine,
): Promise<readonly Needs[]> {
  const found: Needs[] = [];
  for (const play of plays) {
    for (const host of play.hosts) {
      const facts = { ...assumedFacts(family, host), arch };
      for (const step of stepsFor(play, host)) {
        const prepared = step.prepare(host, inventory);
        const { resources } = await runOffline(facts, prepared, step.dir, host, inventory).catch(nothingWhereRefused);
        found.push(...resources.flatMap(({ needs }) => needs ?? []));
      }
    }
  }
  return found;
}

function nothingWhereRefused(error: unknown): Pick<OfflineRun, 'resources'> {
  if (asKonvergeError(error).code === 'Refused') return { resources: [] };
  throw error;
}
