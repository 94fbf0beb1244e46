import { up } from '../lab/cli.ts';
import { withLock } from '../lab/lock.ts';
import { setup as buildPackage } from '../support/build-setup.ts';
import { setup as installPackages } from '../support/machine-setup.ts';

/** Prepares the machine and starts the lab's mirror. */
export function setup(): Promise<void> {
  return withLock(async () => {
    installPackages();
    buildPackage();
    await up([]);
  });
}
