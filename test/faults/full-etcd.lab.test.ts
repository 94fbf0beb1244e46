/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [kube/etcd, playbooks/defrag.ts, roles/etcd-defrag]
proves:
  Defragmentation of a full etcd: cluster with stubs
*/

import { expect, it } from 'vitest';
import { kubectl } from '../e2e/leaving.ts';
import { changed, playbook, site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { startApiPoller, stopApiPoller } from './observers.ts';

/** etcd rejects writes once its database reaches the quota. defrag.ts recovers it. */

const smallQuota = ['-e', "kubeadm.etcdExtraArgs.quota-backend-bytes='67108864'"];
const defrag = (...args: readonly string[]) => playbook('playbooks/defrag.ts', ...smallQuota, ...args);
const succeeded = { code: 0, failures: [] };
const pki = '/etc/kubernetes/pki/etcd';
const etcdctl = `kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system exec -i etcd-mn01 -- etcdctl --cacert=${pki}/ca.crt --cert=${pki}/healthcheck-client.crt --key=${pki}/healthcheck-client.key`;

const tryWrite = (): string =>
  ssh('mn01', 'kubectl create configmap written 2>&1; kubectl delete configmap written >/dev/null 2>&1; true');

it('status reports the NOSPACE alarm', () => {
  expect(site(...smallQuota)).toMatchObject(succeeded);
  // Overwrite one key repeatedly, so that almost all of the database is history.
  ssh(
    'mn01',
    `head -c 1000000 /dev/zero | tr '\\0' x >/run/filler; n=0; while [ $n -lt 90 ]; do ${etcdctl} put /konverge/filler </run/filler >/dev/null 2>&1 || break; n=$((n+1)); done; ${etcdctl} del /konverge/filler >/dev/null 2>&1; rm /run/filler`,
  );
  expect(tryWrite()).toContain('database space exceeded');
  const { status, findings } = runStatus();
  expect(status.exitCode).toBe(2);
  expect(findings).toContainEqual(expect.stringMatching(/^error: etcd: alarm NOSPACE/));
});

it('defrag makes the changes that --check listed and restores writes without a failed request', () => {
  const predicted = defrag('--check');
  expect(changed(predicted)).toEqual(['mn01 etcd-defrag etcd accepts writes']);
  startApiPoller();
  const run = defrag();
  const requests = stopApiPoller();
  process.stdout.write(`defragmented in ${run.seconds.toFixed(0)} s; ${JSON.stringify(requests)}\n`);
  expect(run).toMatchObject(succeeded);
  expect(changed(run)).toEqual(changed(predicted));
  expect(requests.failed).toEqual([]);
  expect(tryWrite()).toContain('configmap/written created');
  expect(changed(defrag())).toEqual([]);
});

it('site restores the default quota, and a second run changes nothing', () => {
  expect(kubectl('get --raw /readyz')).toBe('ok');
  expect(site()).toMatchObject(succeeded);
  expect(changed(site())).toEqual([]);
});
