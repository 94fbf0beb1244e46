import { expect, it } from 'vitest';
import { asked, beginAsking } from '../e2e/bystanders.ts';
import { kubectl } from '../e2e/leaving.ts';
import { changed, on, playbook, site } from '../e2e/site.ts';
import { statusNow } from '../e2e/status.ts';

/** An etcd whose file has reached its quota takes no writes; defrag.ts ends that. */

const small = ['-e', "kubeadm.etcdExtraArgs.quota-backend-bytes='67108864'"];
const defrag = (...words: readonly string[]) => playbook('playbooks/defrag.ts', ...small, ...words);
const well = { code: 0, failures: [] };
const pki = '/etc/kubernetes/pki/etcd';
const etcdctl = `kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system exec -i etcd-mn01 -- etcdctl --cacert=${pki}/ca.crt --cert=${pki}/healthcheck-client.crt --key=${pki}/healthcheck-client.key`;

const writes = (): string =>
  on('mn01', 'kubectl create configmap written 2>&1; kubectl delete configmap written >/dev/null 2>&1; true');

it('status.ts tells that it is full, and what mends it', () => {
  expect(site(...small)).toMatchObject(well);
  // One key written again and again: nearly all of it is history.
  on(
    'mn01',
    `head -c 1000000 /dev/zero | tr '\\0' x >/run/filler; n=0; while [ $n -lt 90 ]; do ${etcdctl} put /konverge/filler </run/filler >/dev/null 2>&1 || break; n=$((n+1)); done; ${etcdctl} del /konverge/filler >/dev/null 2>&1; rm /run/filler`,
  );
  expect(writes()).toContain('database space exceeded');
  const { status, findings } = statusNow();
  expect(status.exitCode).toBe(2);
  expect(findings).toContainEqual(expect.stringMatching(/^error: etcd: alarm NOSPACE/));
});

it('defrag.ts does what its --check says, while the API is asked; then it is written again', () => {
  const predicted = defrag('--check');
  expect(changed(predicted)).toEqual(['mn01 etcd-defrag etcd takes writes']);
  beginAsking();
  const run = defrag();
  const answers = asked();
  process.stdout.write(`defragmented in ${run.seconds.toFixed(0)} s; ${JSON.stringify(answers)}\n`);
  expect(run).toMatchObject(well);
  expect(changed(run)).toEqual(changed(predicted));
  expect(answers.failed).toEqual([]);
  expect(writes()).toContain('configmap/written created');
  expect(changed(defrag())).toEqual([]);
});

it('the lab is as it was', () => {
  expect(kubectl('get --raw /readyz')).toBe('ok');
  expect(site()).toMatchObject(well);
  expect(changed(site())).toEqual([]);
});
