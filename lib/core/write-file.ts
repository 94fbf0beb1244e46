import { renameSync, rmSync } from 'node:fs';

/** Replaces `path` with the file that `write` creates at `tempPath`. On failure, `path` is unchanged and that file is removed. */
export async function writeAndRename(
  path: string,
  tempPath: string,
  write: (tempPath: string) => void | Promise<void>,
): Promise<void> {
  try {
    await write(tempPath);
    renameSync(tempPath, path);
  } catch (error) {
    rmSync(tempPath, { force: true });
    throw error;
  }
}
