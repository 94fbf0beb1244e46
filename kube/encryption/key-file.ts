import { command, file, type Resource, type Secret, sh, waitFor } from '../../lib/index.ts';
import { encryptionFile } from './flags.ts';
import { checkFilePrivate } from './state.ts';

export const keyFileKind = 'encryption-keys';

/** Writes one version of the file. A run writes several, so each has its own `id`, and none is a `file` to the engine. */
export function keyFile(id: string, change: string, content: Secret<string>): Resource<unknown> {
  const written: Resource<unknown> = file(encryptionFile, { content, mode: 0o600 });
  return {
    kind: keyFileKind,
    id,
    probe: written.probe,
    diff: (state, prior) => (written.diff(state, prior).length === 0 ? [] : [{ path: change }]),
    apply: (host, state, prior) => written.apply(host, state, prior),
  };
}

export const privateKeyFile = (): Resource<unknown> =>
  command(`mode of ${encryptionFile}`, {
    what: 'make the encryption keys readable only by root',
    unless: checkFilePrivate,
    run: sh`chown 0:0 ${encryptionFile} && chmod 600 ${encryptionFile}`,
  });

/** A scheduled backup copies the keys after its snapshot, which may still need the ones that are about to be removed. */
export const waitForScheduledBackup = (): Resource<unknown> =>
  waitFor('no scheduled backup is running', {
    until: sh`[ "$(systemctl is-active konverge-backup.service 2>/dev/null)" != activating ]`,
    seconds: 1800,
    fix: 'check `journalctl -u konverge-backup`, then run the same command again to resume',
  });
