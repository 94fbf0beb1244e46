import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';

export interface User {
  readonly uid: number;
  readonly gid: number;
}

const nobody: User = { uid: 65534, gid: 65534 };

/** Whether the user has an account, and can run Node and read the checkout. */
function canRunTests(user: User, checkout: string): boolean {
  const args = ['--eval', 'os.userInfo(); fs.readFileSync(process.argv[1])', join(checkout, 'package.json')];
  return spawnSync(process.execPath, args, user).status === 0;
}

/**
 * Returns the user for unit tests that root starts: the owner of the checkout, or else `nobody`. Prints a note and
 * returns undefined if neither can run them, for example below /root.
 */
export function findOrdinaryUser(checkout: string): User | undefined {
  const { uid, gid } = statSync(checkout);
  const user = [{ uid, gid }, nobody].find((candidate) => candidate.uid !== 0 && canRunTests(candidate, checkout));
  if (user === undefined) {
    process.stderr.write(
      `The unit tests run as root, because no other user can read ${checkout} and ${process.execPath}. A test that needs root is not detected.\n`,
    );
  }
  return user;
}
