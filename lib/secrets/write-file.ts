import { randomBytes } from 'node:crypto';
import { chmodSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** Writes the file atomically, with the mode of the existing file `modeSource`. On failure the file is unchanged. */
export function writeFileAtomically(file: string, content: string, modeSource = file): void {
  const tempFile = join(dirname(file), `.${basename(file)}.${randomBytes(6).toString('hex')}`);
  try {
    writeFileSync(tempFile, content, { flag: 'wx', mode: 0o600, flush: true });
    // chmod sets the exact mode, whereas open would apply the umask.
    chmodSync(tempFile, statSync(modeSource).mode & 0o7777);
    renameSync(tempFile, file);
  } catch (error) {
    rmSync(tempFile, { force: true });
    throw error;
  }
}
