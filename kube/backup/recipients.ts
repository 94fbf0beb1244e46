import { currentRun } from '../../lib/core/run.ts';
import { isValidRecipient } from '../../lib/secrets/age.ts';
import { readRecipientsFile } from '../../lib/secrets/recipients.ts';
import { recipientsFileIn } from '../../lib/secrets/recipients-location.ts';

export interface Recipients {
  readonly keys: readonly string[];
  /** The lines that are no age public keys, as `FILE:LINE`. Their text may be a private key. */
  readonly invalid: readonly string[];
}

/** Reads the `.age-recipients` that applies to the directory of the run's inventory. An invalid line stops no backup. */
export async function readProjectRecipients(): Promise<Recipients> {
  const { project, settings } = currentRun();
  if (project === undefined) return { keys: [], invalid: [] };
  const entries = readRecipientsFile(recipientsFileIn(project.folder, settings?.identity?.folder ?? project.folder));
  const isValid = await Promise.all(entries.map(({ recipient }) => isValidRecipient(recipient)));
  return {
    keys: [...new Set(entries.filter((_, i) => isValid[i]).map(({ recipient }) => recipient))],
    invalid: entries.filter((_, i) => !isValid[i]).map(({ source }) => source),
  };
}

export const encryptBackupsFix =
  'list a key in .age-recipients (npx konverge secrets keygen >> .age-recipients; pubkey instead of keygen if you have an identity), or set backup.recipients to [] for plain backups';
