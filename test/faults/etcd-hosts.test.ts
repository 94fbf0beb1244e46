import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { allAt, asked, beginAsking, versions } from '../e2e/bystanders.ts';
import { destroyed } from '../e2e/destroyed.ts';
import { changed, lab, labInventory, on, playbook, site } from '../e2e/site.ts';
import { statusNow } from '../e2e/status.ts';
import { at, type HostName, hostNames, hosts, kubernetes, pauseImage } from '../lab/layout.ts';
import { versionsOf } from '../lab/releases.ts';
import { parts } from '../lab/variants/etcd-hosts.ts';

/** The life of a cluster whose etcd is on hosts of its own: made, upgraded together with it, lost and restored, its certificates renewed. */

const well = { code: 0, failures: [] };
const [oldest, next] = kubernetes.older;
const here = [...labInventory('etcd-hosts'), ...at(next)];
const run = (name: string, ...words: readonly string[]) => playbook(`playbooks/${name}.ts`, ...here, ...words);
const k = (words: string): string => on('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);

const etcdVersions = (): readonly string[] => {
  const pki = '/etc/etcd/pki';
  const files = `--cacert=${pki}/ca.crt --cert=${pki}/member.crt --key=${pki}/member.key`;
  return parts.etcd.map((name) =>
    on(name, `etcdctl --endpoints=https://${hosts[name].address}:2379 ${files} endpoint status | cut -d, -f3`).trim(),
  );
};

/** Serial number of what a server shows. */
const shown = (name: HostName, port: number): string =>
  on(
    'mn02',
    `openssl s_client -connect ${hosts[name].address}:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial`,
  );

it('bare hosts become a cluster, with an older etcd whose certificates do not last long', () => {
  lab('reset', ...hostNames);
  const older = [...at(oldest), '-e', 'versions.etcd=3.4.23', '-e', 'etcd.certificateDays=120'];
  expect(site(...labInventory('etcd-hosts'), ...older)).toMatchObject(well);
  expect(versions(parts)).toEqual(allAt(oldest, parts));
  expect(etcdVersions()).toEqual(parts.etcd.map(() => '3.4.23'));
  expect(on('mn03', 'command -v kubelet containerd || echo none')).toBe('none');
});

it('etcd comes to its next minor version, and then Kubernetes; no request fails', () => {
  beginAsking();
  const upgraded = run('upgrade');
  const answers = asked();
  process.stdout.write(`upgraded in ${upgraded.seconds.toFixed(0)} s; ${JSON.stringify(answers)}\n`);
  expect(upgraded).toMatchObject(well);
  expect(answers.failed).toEqual([]);
  expect(versions(parts)).toEqual(allAt(next, parts));
  expect(etcdVersions()).toEqual(parts.etcd.map(() => versionsOf('etcd').at(-1)));
  expect(changed(run('site'))).toEqual([]);
});

it('its data are destroyed on every member: nobody begins anew by himself, and a backup brings all back', async () => {
  k('create configmap before --from-literal=x=y');
  expect(run('backup')).toMatchObject(well);
  const { file = '' } = statusNow(...here).status.backup ?? {};
  k('create configmap after --from-literal=x=y');
  await destroyed(parts.etcd);
  expect(statusNow(...here).status.exitCode).not.toBe(0);
  expect(parts.etcd.map((name) => on(name, 'ls /var/lib/etcd/member/wal 2>/dev/null || :'))).toEqual(['', '', '']);

  const restored = run('restore', '--from', file, '--yes', 'lab');
  rmSync(file);
  process.stdout.write(`restored in ${restored.seconds.toFixed(0)} s\n`);
  expect(restored).toMatchObject(well);
  expect(k('get configmap before after --ignore-not-found -o name')).toBe('configmap/before');
  // Somebody makes the pods of a new Deployment, and somebody runs them.
  k(`create deployment witness --image=${pauseImage}`);
  expect(k('rollout status deployment witness --timeout=120s')).toContain('successfully rolled out');
  // No revision comes twice: whoever watched before the restore sees that he has to ask anew.
  expect(Number(k('get deployment witness -o jsonpath={.metadata.resourceVersion}'))).toBeGreaterThan(1e9);
  k('delete deployment/witness configmap/before');
  expect(changed(run('site'))).toEqual([]);
});

it('certificates of its members, and what API servers show to them, are renewed; no request fails', () => {
  const all = () => parts.etcd.map((name) => shown(name, 2379));
  const clients = () =>
    parts.controlPlane.map((name) =>
      on(name, 'openssl x509 -in /etc/kubernetes/etcd-client/client.crt -noout -serial'),
    );
  const before = [...all(), ...clients()];
  beginAsking();
  const renewed = run('renew');
  const answers = asked();
  process.stdout.write(`renewed in ${renewed.seconds.toFixed(0)} s; ${JSON.stringify(answers)}\n`);
  expect(renewed).toMatchObject(well);
  expect(answers.failed).toEqual([]);
  expect([...all(), ...clients()].filter((each) => before.includes(each))).toEqual([]);
  // It reads its certificate for etcd when it starts.
  for (const name of parts.controlPlane) {
    expect(changed(renewed)).toContain(`${name} kube-certificates certificates-in-use kube-apiserver`);
  }
  expect(changed(run('renew'))).toEqual([]);
  expect(changed(run('site'))).toEqual([]);
});

it('the lab is as it was', () => {
  lab('reset', ...hostNames);
  expect(site()).toMatchObject(well);
});
