// What the roles share that undo a setting after it was removed from the vars.

import { z } from 'zod';
import type { Context } from '../../lib/index.ts';
import { isAccepted } from '../../lib/internal.ts';

export const undoDroppedShape = {
  /** Undoes the settings that were removed from the vars. `site` sets it. Set it for only one use of the role on a host. */
  undoDropped: z
    .enum(['recorded', 'all'])
    .optional()
    .describe(
      "undo the settings that were removed from the vars: those in the host's record, or all that are provably konverge's",
    ),
};

export type UndoDropped = z.output<typeof undoDroppedShape.undoDropped>;

/** The id of the note for a setting that was removed from the vars before konverge recorded it. */
export const unrecordedNoteId = 'dropped-setting';
export const unrecordedFix = 'to let site undo it, remove kubeadm.repairDrift: false';

/** Whether a setting without a record is undone too. A project that accepts its note intends it. */
export const undoesUnrecorded = ({ host }: Context, scope: UndoDropped): boolean =>
  scope === 'all' && !isAccepted(unrecordedNoteId, host.name);
