import { checkHostInGroup } from '../../kube/control-plane/nodes.ts';
import { etcdCaProbe } from '../../kube/etcd/external/certificate.ts';
import { etcdHosts, probeEtcdPeers } from '../../kube/etcd/external/peers.ts';
import { type EtcdVars, etcdVars } from '../../kube/etcd/external/vars.ts';
import { defineRole, type RoleContext } from '../../lib/index.ts';
import { parseVersion, problemIf } from '../../lib/internal.ts';
import { ensureCertificates } from './certificates.ts';
import { memberStateProbe } from './decide-member.ts';
import { reservedEtcdFlags } from './flags.ts';
import { etcdInstallation } from './install.ts';
import { runMember } from './run-member.ts';

/**
 * Runs a healthy, voting member of the external etcd cluster on this host. Run it on one host at a time (`serial: 1`).
 * The same steps handle the first installation, scaling out and a reinstalled host.
 */
export const etcd = defineRole({
  name: 'etcd',
  dir: import.meta.dirname,
  vars: etcdVars,
  refuse(vars, host, inventory) {
    const { version, extraArgs, etcdGroup, assumeNoCluster } = vars;
    const names = etcdHosts(inventory, etcdGroup).map(({ name }) => name);
    const { major, minor } = parseVersion(version);
    return [
      ...problemIf(major !== 3 || minor < 4, {
        message: `etcd ${version} is not supported: the role needs learner members`,
        fix: 'use 3.4 or a later 3.x release',
      }),
      ...Object.keys(extraArgs)
        .filter((flag) => reservedEtcdFlags(host, vars).includes(flag))
        .map((flag) => ({ message: `extraArgs: ${flag} is set by the role`, fix: 'remove it from extraArgs' })),
      ...checkHostInGroup(etcdGroup, host),
      ...assumeNoCluster
        .filter((name) => !names.includes(name))
        .map((name) => ({
          message: `assumeNoCluster: ${name} is not an etcd host`,
          fix: `list only hosts of the group ${etcdGroup}`,
        })),
    ];
  },
  run,
});

async function run(context: RoleContext, vars: EtcdVars): Promise<void> {
  const { host, read } = context;
  const { restartOn, resources } = etcdInstallation(context, vars);
  await context.ensure(...resources);
  const local = await read(memberStateProbe(host, vars.dataDir));
  const peers = await probeEtcdPeers(context, vars.etcdGroup, (peer) => memberStateProbe(peer, vars.dataDir));
  const bootstrapHost = findBootstrapHost(context, vars);
  const caResources = await ensureCertificates(context, vars, {
    peers: await probeEtcdPeers(context, vars.etcdGroup, () => etcdCaProbe),
    hasData: local.hasData || peers.some(({ state }) => state?.hasData),
    createdByEarlierHost: bootstrapHost !== undefined,
  });
  await runMember(context, vars, { local, peers, restartOn: [...restartOn, ...caResources], bootstrapHost });
}

/** In a dry run, returns the earlier host that would have bootstrapped the cluster. */
function findBootstrapHost(
  { check, host, inventory, failedHosts }: RoleContext,
  { etcdGroup }: EtcdVars,
): string | undefined {
  const first = etcdHosts(inventory, etcdGroup).find(({ name }) => !failedHosts.has(name));
  return check && first?.name !== host.name ? first?.name : undefined;
}
