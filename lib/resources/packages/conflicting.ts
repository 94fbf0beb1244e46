import { refused } from '../../core/errors.ts';
import type { Resource } from '../contract.ts';
import { precondition } from '../precondition.ts';
import { withQuery } from '../query.ts';
import { packageNames } from './package-manager.ts';
import { listInstalled, type PackageState, packageProbe } from './package-probe.ts';

/**
 * Refuses a host that has any of these packages installed, before anything is changed and also under `--check`. The
 * packages are not removed, because they may be in use.
 * @example
 * ```ts
 * await ensure(noConflictingPackages(['apache2'], 'nginx needs port 80'), pkg('nginx'));
 * ```
 */
export function noConflictingPackages(names: readonly string[], reason: string): Resource<PackageState> {
  const packages = packageNames(names);
  return precondition('conflicts', packages.join(' '), {
    probe: withQuery({ kind: 'packages' }, packageProbe({ names: packages })),
    refuse(state) {
      const installed = listInstalled(packages, state).map(({ name, version }) => `${name} ${version}`);
      if (installed.length === 0) return undefined;
      return refused(`conflicting packages are installed: ${installed.join(', ')}; ${reason}`, {
        fix: 'migrate the workloads that use them and remove the packages (dnf remove, apt-get purge), or exclude this host',
      });
    },
  });
}
