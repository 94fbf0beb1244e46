import { hasReceipt, prepareRelease } from '../../kube/downloads/release.ts';
import { runcPath } from '../../kube/paths.ts';
import { defineRole, noConflictingPackages } from '../../lib/index.ts';
import { conflictingPackages, runcVars } from './vars.ts';

/** Early releases kept no record of runc, but installed it together with containerd. */
const wasInstalledWithContainerd = hasReceipt('containerd');

/** Installs a runc release as /usr/local/sbin/runc, and rejects packages that provide another runc. */
export const runc = defineRole({
  name: 'runc',
  vars: runcVars,
  async run(context, vars) {
    const { ensure } = context;
    const release = await prepareRelease(context, vars, {
      name: 'runc',
      path: runcPath,
      isOwn: wasInstalledWithContainerd,
    });

    await ensure(noConflictingPackages(conflictingPackages, 'it installs a second runc'), release.install());
  },
});
