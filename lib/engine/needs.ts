import { asKonvergeError } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Play } from '../play/play.ts';
import type { Facts } from '../resources/facts/facts.ts';
import type { Needs } from '../resources/needs.ts';
import { assumedFacts, type OfflineRun, runOffline } from './offline.ts';
import { stepsFor } from './select-plays.ts';

/** The facts that determine which packages and binaries a host needs. */
export type Platform = Pick<Facts, 'arch'> & Pick<Facts['os'], 'family'>;

/**
 * Collects the external artifacts that these plays need if all hosts are of this platform. Roles run offline. A role
 * that refuses the platform needs nothing: for example, only Debian hosts can serve a bundle.
 */
export async function collectNeeds(
  plays: readonly Play[],
  inventory: readonly HostView[],
  { arch, family }: Platform,
): Promise<readonly Needs[]> {
  const collected: Needs[] = [];
  for (const play of plays) {
    for (const host of play.hosts) {
      const facts = { ...assumedFacts(family, host), arch };
      for (const step of stepsFor(play, host)) {
        const prepared = step.prepare(host, inventory);
        const { resources } = await runOffline(facts, prepared, step.dir, host, inventory).catch(ignoreRefusal);
        collected.push(...resources.flatMap(({ needs }) => needs ?? []));
      }
    }
  }
  return collected;
}

function ignoreRefusal(error: unknown): Pick<OfflineRun, 'resources'> {
  if (asKonvergeError(error).code === 'Refused') return { resources: [] };
  throw error;
}
