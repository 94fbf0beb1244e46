// Decides whether the code that removes an entry is safe to paste.

import { omitUndefined } from '../../core/objects.ts';
import type { Undeclared } from '../../report/events.ts';
import { cautionFor, remarkFor } from '../../resources/subjects/cautions.ts';
import { secretChecksum } from '../../resources/subjects/checksums.ts';
import type { Presence } from '../../resources/subjects/presence.ts';
import { manualRemovalOf, removalCode } from '../../resources/subjects/removal.ts';
import type { Entry } from './playbook-record.ts';

type Advice = Pick<Undeclared, 'removal' | 'manualRemoval' | 'caution' | 'keepReason'>;

/** `declared` lists what the host's playbooks declare now. */
export function adviseOn(entry: Entry, presence: Presence, declared: readonly Entry[]): Advice {
  const removal = removalCode(entry, declared);
  const caution =
    presence.caution ??
    cautionFor(removal === undefined ? { ...entry, removal: '' } : entry) ??
    describeLoss(entry, presence) ??
    describeDoubt(entry, presence);

  return omitUndefined({
    removal,
    manualRemoval: removal === undefined ? manualRemovalOf(entry) : undefined,
    caution: caution ?? presence.remark ?? remarkFor(entry),
    keepReason: describeOrigin(entry) ?? caution,
  });
}

function describeOrigin({ origin }: Entry): string | undefined {
  if (origin === 'created') return undefined;
  return origin === 'found' ? 'it was there before its first declaration' : 'konverge cannot tell who created it';
}

/** Says what the removal would delete although konverge has not created it. */
function describeLoss({ name, checksum, foundGroup }: Entry, presence: Presence): string | undefined {
  if (foundGroup && presence.hasGroup)
    return `its removal also deletes the group ${name}, which is older than the user`;

  if (checksum === secretChecksum) return 'its content is secret, so konverge cannot tell whether it was edited';

  const isKnown = checksum !== undefined && presence.checksum !== undefined;
  return isKnown && checksum !== presence.checksum ? 'its content has changed since it was last declared' : undefined;
}

function describeDoubt({ followsOutput }: Entry, { state }: Presence): string | undefined {
  if (state === 'unknown') return 'konverge cannot tell whether it still exists';
  return followsOutput ? "it may hold the only copy of a command's output" : undefined;
}
