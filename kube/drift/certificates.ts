// Compares the certificates and keys of a node, and decides which of them `site` issues again.

import type { AnyResource, Context, HostHandle } from '../../lib/index.ts';
import { fault, refuseFault } from '../../lib/internal.ts';
import { findPkiFaults, type PkiFaults, type PkiNode } from '../certificates/comparison.ts';
import { type PkiLayout, pkiProbe } from '../certificates/pki.ts';
import { findReissueObstacle, getSharedRepair } from '../certificates/pki-repairs.ts';
import { listControlPlanes } from '../control-plane/nodes.ts';
import { type ClusterSettings, etcdTopology } from '../kubeadm/settings.ts';
import { listOtherHosts, queryHosts } from '../query-hosts.ts';
import { type Drift, refuseDamage, selectRepairs } from './decision.ts';
import { restoredCertificate } from './restored-files.ts';

/** Compares the node with the control-plane nodes. Returns undefined unless it can be repaired. */
export async function compareCertificates(
  context: Context,
  vars: ClusterSettings,
  layout: PkiLayout,
): Promise<PkiFaults | undefined> {
  async function readNode({ host: { name, address }, read }: HostHandle): Promise<PkiNode | undefined> {
    const pki = await read(pkiProbe(name === context.host.name ? layout : etcdTopology(vars)));
    return pki && { ...pki, name, address };
  }

  const node = await readNode(context);
  if (node === undefined) return undefined;

  // By now each of them has sent this probe for itself, so it costs no round trip.
  const others = listOtherHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const answers = (await queryHosts(context, others, readNode)).flatMap(({ answer }) => answer ?? []);
  return findPkiFaults({ ...node, isAlone: others.length === 0 }, [node, ...answers]);
}

/** The caller reports those that are missing. @throws Refused if a CA or the service account key is wrong */
export function refuseWrongKeys({ node, shared }: PkiFaults): void {
  for (const each of shared.filter(({ missing }) => missing === undefined)) {
    const { fix } = getSharedRepair(node, each);
    const refusal = refuseFault(fault('kubeadm-key-differs', { message: each.message, fix }));
    if (refusal !== undefined) throw refusal;
  }
}

/** Returns the repairs of the node's own certificates. @throws Refused if one cannot work, and stays */
export async function planCertificates(
  context: Context,
  { repairDrift }: ClusterSettings,
  compared: PkiFaults,
  buildConfig: () => string,
): Promise<readonly AnyResource[]> {
  const { node, leaves } = compared;
  const drifts: Drift[] = [];
  for (const each of leaves) {
    const obstacle = findReissueObstacle(compared, each);
    if (obstacle === undefined) drifts.push({ subject: each.leaf.name, problems: [each.message], kind: 'damage' });
    else refuseDamage([each.message], obstacle);
  }
  const names = await selectRepairs(context, repairDrift, drifts);
  const repairs = leaves.filter(({ leaf }) => names.has(leaf.name));

  // The kubelet restarts once, when the pods have all their certificates.
  const pods = [...new Set(repairs.flatMap(({ leaf }) => leaf.reader ?? []))];
  return repairs.map(({ leaf }, i) =>
    restoredCertificate(node, leaf, buildConfig(), i === repairs.length - 1 ? pods : []),
  );
}
