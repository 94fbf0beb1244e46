import { refused } from '../../core/errors.ts';
import type { Resource } from '../contract.ts';
import { precondition } from '../precondition.ts';
import { packageNames } from './package-manager.ts';
import { listInstalled, type PackageState, packageProbe } from './package-probe.ts';

/**
 * None of these packages is installed; a host that has one is refused before anything on it is changed, also under
 * `--check`. They are not removed: what they run may be in use.
 */
export function noConflictingPackages(names: readonly string[], why: string): Resource<PackageState> {
  const all = packageNames(names);
  return precondition('conflicts', all.join(' '), {
    probe: packageProbe(all),
    refuse(state) {
      const found = listInstalled(all, state).map(({ name, version }) => `${name} ${version}`);
      if (found.length === 0) return undefined;
      return refused(`installed on this host: ${found.join(', ')}; ${why}`, {
        fix: `move what uses it away, then remove the package (dnf remove, apt-get purge), or leave this host out`,
      });
    },
  });
}
