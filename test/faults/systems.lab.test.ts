/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [kube/kubeadm, lib/resources/packages, playbooks/site.ts, roles/chrony, roles/cni-plugins, roles/containerd,
   roles/crictl, roles/firewalld, roles/hostname, roles/kube-images, roles/kube-packages, roles/kubeadm-init,
   roles/kubeadm-join, roles/kubeadm-package, roles/kubelet-upgrade, roles/package-repos, roles/preflight, roles/runc,
   roles/swap, roles/sysctl]
proves:
  Hosts with Debian 13: cluster with stubs
  Hosts with dnf and firewalld: cluster with stubs
*/

import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { changed, lab, labInventory, playbook, predictedChanges, type SiteRun, site, ssh } from '../e2e/site.ts';
import { kubernetes, versionArgs } from '../lab/layout.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';
import { mispredictions, oneOfEachRole } from './rounds.ts';

/** A Debian 13 control-plane node and a worker with dnf. rhel.lab.test.ts has the control plane with dnf. */

const pair = labInventory('pair');
const previousPatch = versionArgs(kubernetes.previousPatch);
const kubectl = (args: string): string => ssh('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${args}`);

/** Omits resources that need a running cluster. On fresh hosts, `--check` mentions them only in a note. */
const listed = (run: SiteRun): readonly string[] =>
  changed(run).filter((line) => !/ (output|revoke the join credentials) /.test(line));

beforeAll(() => void lab('stop', 'mn02', 'mn03', 'wn02'));
afterAll(() => void vi.unstubAllEnvs());

describe('two nodes with different systems', () => {
  beforeAll(() => {
    vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'mn01=debian13,wn01=el9');
    lab('reset', 'mn01', 'wn01');
  });

  it('site builds the cluster with the changes that --check listed', () => {
    const predicted = site(...pair, ...previousPatch, '--check');
    expect(predicted.failures).toEqual([]);
    const run = site(...pair, ...previousPatch);
    expect(run.failures).toEqual([]);
    expect(listed(run)).toEqual(listed(predicted));
    expect(kubectl('get nodes --no-headers').match(/ Ready /g)).toHaveLength(2);
  });

  it('a second run leaves the hosts unchanged', async () => {
    const snapshotPair = () => Promise.all((['mn01', 'wn01'] as const).map(takeSnapshot));
    const initial = await snapshotPair();
    expect(changed(site(...pair, ...previousPatch))).toEqual([]);
    expect((await snapshotPair()).flatMap((after, i) => compareSnapshots(initial[i] ?? {}, after))).toEqual([]);
  });

  it('a run as a sudo user changes nothing', () => {
    const run = site(...labInventory('pair-sudo'), ...previousPatch);
    expect(run).toMatchObject({ code: 0, failures: [] });
    expect(changed(run)).toEqual([]);
  });

  it('site repairs one damage per role, as --check predicted', () => {
    const applied = oneOfEachRole(['mn01']);
    for (const { host, command: by } of applied) ssh(host, by);
    const check = site(...pair, ...previousPatch, '--check');
    const run = site(...pair, ...previousPatch);
    process.stdout.write(`${applied.length} damages, ${changed(run).length} changes\n`);
    expect.soft(check.failures).toEqual([]);
    expect.soft(run.failures).toEqual([]);
    expect.soft(mispredictions(predictedChanges(check), changed(run))).toEqual([]);
    expect
      .soft(applied.filter(({ resource: found }) => !changed(check).some((line) => line.startsWith(found))))
      .toEqual([]);
    expect(changed(site(...pair, ...previousPatch))).toEqual([]);
  });

  it('the cluster keeps working with firewalld enabled', () => {
    const run = site(...pair, ...previousPatch, '-e', 'firewall=rules');
    expect(run.failures).toEqual([]);
    expect(ssh('wn01', 'firewall-cmd --state 2>&1')).toBe('running');
  });

  it('upgrade works with a single API server', () => {
    const run = playbook('playbooks/upgrade.ts', ...pair);
    expect(run.failures).toEqual([]);
    expect(kubectl('get nodes --no-headers').split(` v${kubernetes.default}`)).toHaveLength(3);
  });
});
