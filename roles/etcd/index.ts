import { type Context, defineRole } from '../../lib/index.ts';
import { checkHostInGroup } from '../../lib/kubernetes/internal.ts';
import { etcdCaProbe } from './ca.ts';
import { reservedEtcdFlags } from './flags.ts';
import { ensureCertificates } from './host-certificates.ts';
import { etcdInstallation } from './install.ts';
import { memberStateProbe } from './member-state.ts';
import { etcdHosts, probeEtcdPeers } from './peers.ts';
import { runMember } from './run-member.ts';
import { type EtcdVars, etcdVars } from './vars.ts';

/**
 * Afterwards the host runs a healthy, voting member of the one etcd of its group. One host at a time (`serial: 1`), the same way
 * for the first start, for growth and for a machine that was built anew.
 */
export const etcd = defineRole({
  name: 'etcd',
  dir: import.meta.dirname,
  vars: etcdVars,
  refuse({ version, extraArgs, etcdGroup, assumeNoCluster }, host, inventory) {
    const names = etcdHosts(inventory, etcdGroup).map(({ name }) => name);
    const [major = 0, minor = 0] = version.split('.').map(Number);
    return [
      ...(major === 3 && minor >= 4
        ? []
        : [{ message: `etcd ${version} has no member that learns first`, fix: 'take 3.4 or later' }]),
      ...Object.keys(extraArgs)
        .filter((flag) => reservedEtcdFlags.includes(flag))
        .map((flag) => ({ message: `extraArgs: ${flag} is set by the role`, fix: 'leave it out' })),
      ...checkHostInGroup(etcdGroup, host),
      ...assumeNoCluster
        .filter((name) => !names.includes(name))
        .map((name) => ({
          message: `assumeNoCluster: no etcd host ${name}`,
          fix: `name hosts of ${etcdGroup} alone`,
        })),
    ];
  },
  run,
});

async function run(context: Context, vars: EtcdVars): Promise<void> {
  const { host, read } = context;
  const { basis, all } = etcdInstallation(context, vars);
  await context.ensure(...all);
  const own = await read(memberStateProbe(host, vars.dataDir));
  const peers = await probeEtcdPeers(context, vars.etcdGroup, (each) => memberStateProbe(each, vars.dataDir));
  const founder = founderBefore(context, vars);
  const authority = await ensureCertificates(context, vars, {
    peers: await probeEtcdPeers(context, vars.etcdGroup, () => etcdCaProbe),
    data: own.data || peers.some(({ state }) => state?.data),
    later: founder !== undefined,
  });
  await runMember(context, vars, { own, peers, basis: [...basis, ...authority], founder });
}

/** Under `--check`, the host whose turn would have come before this one's. */
function founderBefore(
  { check, host, inventory, failedHosts: lost }: Context,
  { etcdGroup }: EtcdVars,
): string | undefined {
  const first = etcdHosts(inventory, etcdGroup).find(({ name }) => !lost.has(name));
  return check && first?.name !== host.name ? first?.name : undefined;
}

// Exported by earlier releases.
export {
  /** @deprecated Internal. */
  etcdCaProbe as authorityState,
} from './ca.ts';
export {
  /** @deprecated Internal. */
  signedCertificate as certificate,
} from './certificate.ts';
export {
  /** @deprecated Internal. */
  signingProbe as signed,
} from './certificate-scripts.ts';
export {
  /** @deprecated Internal. */
  etcdKubeletDropInAbsent as kubeletFreed,
} from './install.ts';
export {
  /** @deprecated Internal. */
  localEtcdctl as ownEtcdctl,
} from './member-state.ts';
export {
  /** @deprecated Internal. */
  account as etcdAccount,
} from './paths.ts';
export {
  /** @deprecated Internal. */
  etcdHosts,
  /** @deprecated Internal. */
  probeEtcdPeers as askPeers,
} from './peers.ts';
export {
  /** @deprecated Internal. */
  certificateDays,
  etcdSettings,
  etcdVars,
  /** @deprecated Internal. */
  renewBelow,
} from './vars.ts';
