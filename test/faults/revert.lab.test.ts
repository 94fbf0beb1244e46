/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [cluster/features/leftovers, roles/buildkit, roles/containerd, roles/coredns, roles/kubeconfig, roles/sysctl]
proves:
  Reverting vars: cluster with stubs
  Rollback of containerd, the kubelet and kube-proxy: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { resetHosts, shortenLookups, useShape } from '../e2e/cluster.ts';
import { changed, expectSuccess, playbookArgs, runNode, type SiteRun, ssh } from '../e2e/site.ts';
import { overridesWithHelm } from '../lab/overrides.ts';
import { batches, type Entry, type Section, type Vars, withVars } from '../support/revert/outcomes.ts';
import { accounts, password, sections } from '../support/revert/vars.ts';
import { listDifferences, takeSnapshot } from './node-snapshot.ts';

/**
 * Sets and reverts the vars of test/support/revert/vars.ts on a cluster of one machine. KONVERGE_CHECKOUT names another
 * built checkout whose `site` is to run.
 */

const host = 'xn04';
// Without these vars, the host would keep the firewall rules, the time zone and the encryption that a test has set.
const explicit = { firewall: 'off', timezone: 'UTC', security: { encryption: false } };
const base = { ...overridesWithHelm, ...explicit, verify: { stableSeconds: 0 } };

function trySite(vars: readonly (Vars | undefined)[], ...args: string[]): SiteRun {
  const inventory = useShape({ controlPlane: [host], vars: withVars(base, ...vars) });
  return runNode(playbookArgs('playbooks/site.ts', [...inventory, ...args]), process.env['KONVERGE_CHECKOUT']);
}

const site = (vars: readonly (Vars | undefined)[] = []): SiteRun => expectSuccess('site', trySite(vars));
const snapshot = () => takeSnapshot(host, password);

const entriesOf = (batch: Section['batch']) =>
  sections.filter((section) => section.batch === batch).flatMap(({ vars }) => Object.entries(vars));

beforeAll(() => {
  resetHosts({ controlPlane: [host] });
  shortenLookups(host);
  ssh(host, accounts.map((name) => `useradd -m ${name}`).join(' && '));
  // As on RHEL, the host comes with firewalld, so that the files of its dependencies are no difference.
  ssh(
    host,
    'apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends firewalld',
  );
  site();
});

it.each(batches)('the %s vars are undone or named after a revert', (batch) => {
  const entries = entriesOf(batch);
  const toVars = (pick: (entry: Entry) => unknown) =>
    entries.flatMap(([path, entry]) => [entry.with, { [path]: pick(entry) }]);
  const edited = toVars((entry) => entry.edited ?? entry.sample);
  const start = snapshot();
  site(edited);
  const direct = snapshot();
  expect(listDifferences(start, direct)).not.toEqual([]);

  if (entries.some(([, entry]) => entry.edited !== undefined)) {
    site(toVars(({ sample }) => sample));
    site(edited);
  }
  expect.soft(listDifferences(direct, snapshot()), 'after dropping and renaming entries').toEqual([]);

  const reverting = site();
  const next = site();
  expect.soft(changed(next), 'changes of a second run').toEqual([]);
  const isNamed = ({ message = '' }: Entry): boolean =>
    [reverting, next].every(({ stdout }) => stdout.includes(message));
  const differences = listDifferences(start, snapshot());
  const silent = differences.filter(
    (line) => !entries.some(([, entry]) => entry.inert?.test(line) || (entry.stays?.test(line) && isNamed(entry))),
  );
  process.stdout.write(
    `${batch}: ${entries.length} vars, ${differences.length} differences, ${silent.length} in silence\n`,
  );
  expect.soft(silent, 'differences without a note').toEqual([]);
  const notKept = entries.filter(
    ([, { outcome, stays }]) => outcome === 'kept' && !differences.some((line) => stays?.test(line)),
  );
  expect
    .soft(
      notKept.map(([path]) => path),
      'declared as kept, but undone',
    )
    .toEqual([]);
});

it.each(entriesOf('refused'))('a change of %s is refused', (path, { sample }) => {
  const check = trySite([{ [path]: sample, 'kubeadm.repairDrift': true }], '--check');
  expect(check.failures.map(({ error }) => error.code)).toEqual(['Refused']);
  expect(changed(check), 'changes before the refusal').toEqual([]);
});

it.each([
  [
    'kubelet-config',
    { 'kubeadm.kubelet': { tlsCertFile: '/srv/missing.crt', tlsPrivateKeyFile: '/srv/missing.key' } },
    /; rolled back .*service kubelet.service$/,
  ],
  [
    'kube-proxy-config',
    { 'kubeadm.kubeProxy': { metricsBindAddress: '192.0.2.1:10249', bindAddressHardFail: true } },
    /its previous .* restored/,
  ],
])('%s rolls back a value with which its program exits', async (tag, vars, message) => {
  const before = snapshot();
  const { failures } = trySite([vars], '--tags', tag);
  expect(failures.map(({ error }) => error.message)).toEqual([expect.stringMatching(message)]);
  await expect.poll(() => listDifferences(before, snapshot()), { timeout: 120_000 }).toEqual([]);
});

it('containerd gets its previous settings back if its CRI plugin does not start, and its containers keep running', () => {
  const observe = () =>
    ssh(host, 'cat /etc/containerd/config.toml; systemctl cat containerd; pgrep -x etcd; crictl ps -q --name etcd');
  const before = observe();
  const extra =
    '[plugins."io.containerd.grpc.v1.cri".containerd]\nsnapshotter = "missing"\n[plugins."io.containerd.cri.v1.images"]\nsnapshotter = "missing"';
  const { failures } = trySite([{ containerd: { extra, openFiles: 19_000 } }], '--tags', 'containerd');
  expect(failures.map(({ error }) => error.message)).toEqual([
    expect.stringMatching(/; rolled back .*service containerd.service$/),
  ]);
  expect(observe()).toBe(before);
  expect(changed(site())).toEqual([]);
});
