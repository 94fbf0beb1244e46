import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';

export interface User {
  readonly uid: number;
  readonly gid: number;
}

const nobody: User = { uid: 65534, gid: 65534 };

/**
 * Returns the user for unit tests that root starts: the owner of the checkout, or `nobody` if that is root. Prints a
 * note and returns undefined if that user cannot run Node on the checkout, for example below /root.
 */
export function findOrdinaryUser(checkout: string): User | undefined {
  const { uid, gid } = statSync(checkout);
  const user = uid === 0 ? nobody : { uid, gid };
  const read = ['--eval', 'fs.readFileSync(process.argv[1])', join(checkout, 'package.json')];
  if (spawnSync(process.execPath, read, user).status === 0) return user;
  process.stderr.write(
    `The unit tests run as root, because user ${user.uid} cannot read ${checkout} or ${process.execPath}. A test that needs root is not detected.\n`,
  );
  return undefined;
}
