import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { writeAndRename } from '../core/write-file.ts';

/** Writes the file atomically, with the mode of the existing file `modeSource`. A symbolic link stays one. */
export function writeFileAtomically(path: string, content: string, modeSource = path): Promise<void> {
  const file = existsSync(path) ? realpathSync(path) : path;
  return writeAndRename(file, join(dirname(file), `.${basename(file)}.${randomBytes(6).toString('hex')}`), (temp) => {
    writeFileSync(temp, content, { flag: 'wx', mode: 0o600, flush: true });
    // chmod sets the exact mode, whereas open would apply the umask.
    chmodSync(temp, statSync(modeSource).mode & 0o7777);
  });
}
