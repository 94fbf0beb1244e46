/* evidence
needs: default cluster
keepsDefaultCluster: true
covers:
  [cluster/features/endpoint, kube/endpoint, kube/kubeadm, lib/engine, playbooks/site.ts, roles/buildkit, roles/chrony,
   roles/cni-plugins, roles/containerd, roles/crictl, roles/haproxy, roles/hostname, roles/keepalived,
   roles/kube-images, roles/kube-packages, roles/kubeadm-init, roles/kubeadm-join, roles/nerdctl, roles/package-repos,
   roles/preflight, roles/runc, roles/swap, roles/sysctl]
proves:
  Drift repair: cluster with stubs
*/

import { describe, expect, it } from 'vitest';
import { changed, predictedChanges, site, ssh } from '../e2e/site.ts';
import { mispredictions, planRounds } from './rounds.ts';

/**
 * Damages an existing cluster in seven ways per round. `--check` must predict the repairs, and a second run must change
 * nothing. Set KONVERGE_SEED to repeat the rounds, and `-t 'round 4:'` to run only one.
 */
const seed = Number(process.env['KONVERGE_SEED'] ?? Date.now() % 1e9);
const rounds = await planRounds(seed);

describe(`damage, KONVERGE_SEED=${seed}`, { concurrent: false }, () => {
  it('the cluster starts converged', () => {
    const run = site();
    expect(run.failures).toEqual([]);
    expect(changed(site())).toEqual([]);
  });

  it.each(rounds.map((round, i) => ({ round, name: `round ${i + 1}:` })))(
    '$name --check predicts the repairs, and site converges',
    (testCase) => {
      for (const { host, command: by } of testCase.round) {
        process.stdout.write(`${testCase.name} ${host}: ${by}\n`);
        ssh(host, by);
      }
      const check = site('--check');
      const run = site();
      const { certain, dependent } = predictedChanges(check);
      process.stdout.write(
        `${testCase.name} ${certain.length} certain, ${dependent.length} dependent, ${changed(run).length} made\n`,
      );
      for (const { host, error } of run.failures) process.stdout.write(`${testCase.name} ${host}: ${error.message}\n`);
      expect.soft(check.failures).toEqual([]);
      expect.soft(run.failures).toEqual([]);
      expect.soft(mispredictions({ certain, dependent }, changed(run))).toEqual([]);
      // --check must detect every damage.
      const unseen = testCase.round.filter(
        ({ resource: found }) => !changed(check).some((line) => line.startsWith(found)),
      );
      expect.soft(unseen).toEqual([]);
      const again = site();
      expect.soft(again).toMatchObject({ code: 0, failures: [] });
      expect.soft(changed(again)).toEqual([]);
    },
  );
});
