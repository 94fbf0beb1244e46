import { z } from 'zod';
import { waitForEtcdMember } from '../../kube/api/waits.ts';
import { type EtcdVersions, etcdBinaries, etcdVersionsProbe } from '../../kube/etcd/external/install.ts';
import { localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { etcdVars } from '../../kube/etcd/external/vars.ts';
import { transferLeadership } from '../../kube/etcd/member-changes.ts';
import { etcdPrerequisite, needsIntermediateEtcd } from '../../kube/etcd/versions.ts';
import { artifact, defineRole, type Resource, sh } from '../../lib/index.ts';
import { minorVersion } from '../../lib/internal.ts';

const etcdIntermediateVars = z.strictObject({
  target: etcdVars.shape.version.describe('the version that role etcd installs next'),
  version: etcdVars.shape.version.describe('version of `source`'),
  source: artifact.describe('release archive of the intermediate version'),
  dataDir: etcdVars.shape.dataDir.describe('data directory of the member'),
});

/**
 * Restarts a member of external etcd with the patch release that etcd requires before its next minor version. It keeps
 * the unit, because the flags in the vars may be those of the target. Run it with `serial: 1`, in a play before `etcd`.
 */
export const etcdIntermediate = defineRole({
  name: 'etcd-intermediate',
  vars: etcdIntermediateVars,
  async run({ host, facts, ensure, read }, { target, version, source, dataDir }) {
    const minimum = etcdPrerequisite(target)?.minimum;
    if (minimum === undefined) return;
    const isOutdated = (current: string | undefined): boolean =>
      current !== undefined && needsIntermediateEtcd(current, target);
    const probe = etcdVersionsProbe(host.address, dataDir);
    // Offline, assume an old member, so that a bundle has the archive.
    const assumed = { installed: `${minorVersion(minimum)}.0`, running: undefined, cluster: [] };
    const { installed, running } = await read({ ...probe, assumed });
    if (!isOutdated(installed) && !isOutdated(running)) return;
    const etcdctl = localEtcdctl(host.address);
    const healthy = () => waitForEtcdMember(host, etcdctl, 'journalctl -u etcd');
    await ensure(etcdBinaries(facts, { version, source }));
    // A member that is down can be restarted at once. One that is up waits until the cluster can do without it.
    if (running !== undefined) await ensure(healthy(), transferLeadership(host.name, etcdctl));
    await ensure(restartedMember(probe, version, isOutdated), healthy());
  },
});

function restartedMember(
  probe: Resource<EtcdVersions>['probe'],
  version: string,
  isOutdated: (version: string) => boolean,
): Resource<EtcdVersions> {
  const self: Resource<EtcdVersions> = {
    kind: 'etcd-restart',
    id: 'etcd.service',
    probe,
    diff({ running }, prior) {
      const isPending = running === undefined ? !prior.changed(self) : isOutdated(running);
      return isPending ? [{ path: 'restart etcd', from: running, to: version }] : [];
    },
    async apply(host) {
      await host.run(sh`systemctl restart etcd.service`, { what: `restart etcd at ${version}` });
    },
  };
  return self;
}
