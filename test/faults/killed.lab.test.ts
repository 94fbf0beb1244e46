/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/endpoint, kube/endpoint, kube/kubeadm, lib/connection, lib/engine, playbooks/site.ts,
   roles/buildkit, roles/calico, roles/chrony, roles/cni-plugins, roles/containerd, roles/crictl, roles/haproxy,
   roles/hostname, roles/keepalived, roles/kube-images, roles/kube-packages, roles/kubeadm-init, roles/kubeadm-join,
   roles/nerdctl, roles/package-repos, roles/preflight, roles/runc, roles/swap, roles/sysctl]
proves:
  Installation, killed in each play: cluster with stubs
*/

import { beforeAll, describe, expect, it } from 'vitest';
import { changed, lab, playNames, site, ssh } from '../e2e/site.ts';
import { hostNames } from '../lab/layout.ts';
import { compareSnapshots, type Snapshot, takeSnapshot } from '../lab/snapshot.ts';
import { killSiteInPlay } from './kill-playbook.ts';

/** Keeps the facts that are identical after every installation: no timestamps or generated files. */
const stableFacts = (snapshot: Snapshot): Snapshot =>
  Object.fromEntries(
    Object.entries(snapshot)
      .filter(([key]) => /^(file|package|host) /.test(key) && !regenerated.test(key))
      .map(([key, fact]) => [key, Object.fromEntries(Object.entries(fact).filter(([label]) => label !== 'mtime'))]),
  );
const regenerated =
  /\/etc\/(kubernetes|ssl|machine-id|ssh)|\/root\/\.kube|\.pem$|~$|\/konverge\/(units|archives)|ld\.so\.cache|\/etc\/(shadow|passwd|group|gshadow|sub.id)-?$|\/etc\/cni/;

/** These plays change nothing on a new cluster. */
const playsWithoutChanges = [
  'Run preflight checks',
  'Check the vars against the running cluster',
  'Restore kubeconfigs and certificates',
  'Restore control-plane pods that are down',
  'Update static pods',
  'Point nodes at the API endpoint',
  'Update control-plane configuration',
  'Update kubelet configuration on control-plane nodes',
  'Update kubelet configuration',
  'Store the kubelet configuration in the cluster',
  'Set node labels, taints and annotations',
  'Verify the cluster',
];

beforeAll(() => {
  lab('reset', ...hostNames);
  const { code, stderr } = site();
  if (code !== 0) throw new Error(`site failed: ${stderr}`);
});

describe('site is killed once in each play and rerun', () => {
  it('ends in the same state as an uninterrupted run, with no partial files', async () => {
    const uninterrupted = await Promise.all(hostNames.map((name) => takeSnapshot(name)));
    lab('reset', ...hostNames);
    const killed: string[] = [];
    for (const play of playNames()) {
      const { killedMidPlay: inMiddle, failures } = await killSiteInPlay(play);
      expect({ play, failures }).toEqual({ play, failures: [] });
      if (inMiddle) killed.push(play);
    }
    process.stdout.write(`killed in: ${killed.join(' · ')}\n`);
    expect(killed).toEqual(playNames().filter((play) => !playsWithoutChanges.includes(play)));
    const last = site();
    expect(last.failures).toEqual([]);
    expect(last.code).toBe(0);
    expect(changed(site())).toEqual([]);
    const again = await Promise.all(hostNames.map((name) => takeSnapshot(name)));
    const differences = hostNames.flatMap((name, i) =>
      compareSnapshots(stableFacts(uninterrupted[i] ?? {}), stableFacts(again[i] ?? {})).map(
        (line) => `${name} ${line}`,
      ),
    );
    expect(differences).toEqual([]);
    const leftovers = hostNames.map((name) => ssh(name, "find /etc /usr/local /opt -name '.*.konverge.*'"));
    expect(leftovers).toEqual(hostNames.map(() => ''));
  });
});
