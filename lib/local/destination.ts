import { hash } from 'node:crypto';
import { chmodSync, closeSync, fsyncSync, mkdirSync, openSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { commandFailed, errorMessage } from '../core/errors.ts';
import { writeAndRename } from '../core/write-file.ts';
import { hashFile } from './sources.ts';

export interface LocalCopy {
  readonly sha256: string;
  readonly mode: number;
}

/** Describes a file on the controller, or returns undefined unless it is a readable regular file. */
export function readLocalCopy(path: string): LocalCopy | undefined {
  try {
    const stats = statSync(path);
    return stats.isFile() ? { sha256: hashFile(path, stats), mode: stats.mode & 0o7777 } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Replaces a file on the controller with the chunks that `produce` passes on, once it has succeeded. Missing directories
 * are private. Writes are synchronous, so a slow disk slows the sender down instead of filling the memory.
 * @throws CommandFailed if the file cannot be written, or the error of `produce`
 */
export async function writeLocalCopy(
  path: string,
  mode: number,
  produce: (write: (chunk: Buffer) => void) => Promise<unknown>,
): Promise<void> {
  const temp = join(dirname(path), `.${hash('sha256', basename(path)).slice(0, 16)}.konverge`);
  const fd = createTemp(path, temp);
  const errors: unknown[] = [];
  let isOpen = true;
  let isProduced = false;
  try {
    await writeAndRename(path, temp, async () => {
      await produce((chunk) => {
        try {
          if (isOpen && errors.length === 0) writeFileSync(fd, chunk);
        } catch (error) {
          errors.push(error);
        }
      });
      isProduced = true;
      if (errors.length > 0) throw errors[0];
      fsyncSync(fd);
      chmodSync(temp, mode);
    });
  } catch (error) {
    throw isProduced ? writeError(path, error) : error;
  } finally {
    isOpen = false;
    closeSync(fd);
  }
}

function createTemp(path: string, temp: string): number {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    rmSync(temp, { force: true });
    return openSync(temp, 'wx', 0o600);
  } catch (cause) {
    throw writeError(path, cause);
  }
}

const writeError = (path: string, cause: unknown): Error =>
  commandFailed(`cannot write ${path} on the controller: ${errorMessage(cause)}`, {
    fix: 'check the path, its permissions and the free space on the controller',
    touched: false,
    cause,
  });
