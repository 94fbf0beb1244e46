/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [cluster/features/certificates, kube/certificates, kube/kubelet, roles/certificate-schedule]
proves:
  Default renewal timers on three control-plane nodes: cluster with stubs
*/

import { expect, it } from 'vitest';
import { approverTimer, renewalTimer, signerTimer } from '../../kube/certificates/timer.ts';
import { adminConf, caFile, kubeletServingFile } from '../../kube/paths.ts';
import { expectConverged, resetHosts, run } from '../e2e/cluster.ts';
import { waitUntil } from '../e2e/leaving.ts';
import { changed, ssh } from '../e2e/site.ts';
import type { HostName } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { addressIn, type Shape } from '../lab/shape.ts';
import {
  backdateCommand,
  printEmbedded,
  resignCommand,
  setDaysLeft,
  setKubeconfigDaysLeft,
} from './aged-certificates.ts';
import { withApiClient } from './api-client.ts';

// The vars set no schedule. Between the aging of the certificates and their renewal, only the timers work.

const nodes = ['mn01', 'mn02', 'mn03'] as const;
const kubelet = { ...overrides.kubeadm.kubelet, serverTLSBootstrap: true };
const stacked: Shape = { controlPlane: nodes, vars: { kubeadm: { ...overrides.kubeadm, kubelet } } };
const slow = { timeout: 30 * 60_000 };

/** The kubelet of a control-plane node uses its own API server, so the client takes the endpoint from admin.conf. */
function createClient() {
  const on = 'mn01';
  const login = {
    server: ssh(on, `sed -n 's/^ *server: //p' ${adminConf}`),
    ca: ssh(on, `cat ${caFile}`),
    client: ssh(on, `${printEmbedded(adminConf, 'certificate')}; ${printEmbedded(adminConf, 'key')}`),
  };
  return { on, login, timeout: 15 } as const;
}

/** Adds a trigger to a timer, and takes its random delay away, so that the test need not wait for the calendar. */
function hurry(host: HostName, timer: string, trigger: string): void {
  const folder = `/run/systemd/system/${timer}.timer.d`;
  ssh(
    host,
    `mkdir -p ${folder} && cat >${folder}/soon.conf && systemctl daemon-reload && systemctl restart ${timer}.timer`,
    `[Timer]\n${trigger}\nRandomizedDelaySec=0\nAccuracySec=1s\n`,
  );
}

const stopHurrying = (host: HostName): string =>
  ssh(host, 'rm -r /run/systemd/system/konverge-*.timer.d && systemctl daemon-reload');

const showService = (host: HostName, property: string): string =>
  ssh(host, `systemctl show --value -p ${property} ${renewalTimer}.service`);

/** Lets the renewal timers of all hosts elapse together, and expects each run to succeed. */
async function elapseTimers(hosts: readonly HostName[]): Promise<void> {
  const before = hosts.map((host) => showService(host, 'ExecMainExitTimestampMonotonic'));
  for (const host of hosts) hurry(host, renewalTimer, 'OnActiveSec=1');
  const hasEnded = (host: HostName, i: number): boolean =>
    !['0', before[i]].includes(showService(host, 'ExecMainExitTimestampMonotonic'));
  await waitUntil('the timers have run', 1200, () => hosts.every(hasEnded));
  for (const host of hosts) {
    const log = ssh(host, `journalctl -u ${renewalTimer} -n 40 --no-pager`);
    expect({ code: showService(host, 'ExecMainStatus'), log }).toEqual({ code: '0', log: expect.any(String) });
    stopHurrying(host);
  }
}

function daysLeft(host: HostName, printCertificate: string): number {
  const end = ssh(host, `${printCertificate} | openssl x509 -noout -enddate`).replace('notAfter=', '');
  return Math.round((Date.parse(end) - Date.now()) / 86_400_000);
}

const servedDays = (host: HostName, port: number): number =>
  daysLeft(host, `openssl s_client -connect ${addressIn(stacked, host)}:${port} </dev/null 2>/dev/null`);

const listProcesses = (hosts: readonly HostName[]): readonly string[] =>
  hosts.flatMap((host) =>
    ssh(host, "pgrep -f '^(/[^ ]*/)?(etcd|kube-(apiserver|controller-manager|scheduler)) '")
      .split('\n')
      .map((pid) => `${host} ${pid}`),
  );

it('the timers of a new cluster restart nothing', slow, async () => {
  resetHosts(stacked);
  run(stacked, 'site');
  const before = listProcesses(nodes);
  await elapseTimers(nodes);
  expect(listProcesses(nodes)).toEqual(before);
});

it('they renew the certificates of three nodes, and no request fails', slow, async () => {
  const kubeconfigDays = (host: HostName): number =>
    daysLeft(host, printEmbedded('/etc/kubernetes/controller-manager.conf', 'certificate'));
  for (const host of nodes) {
    setDaysLeft(host, 50);
    setKubeconfigDaysLeft(host, 50);
    expect([servedDays(host, 2379), kubeconfigDays(host)]).toEqual([50, 50]);
  }
  const before = listProcesses(nodes);

  const { failed } = await withApiClient(createClient(), 'renewal timers', () => elapseTimers(nodes));

  expect.soft(failed).toEqual([]);
  expect(listProcesses(nodes).filter((process) => before.includes(process))).toEqual([]);
  for (const host of nodes) {
    expect([servedDays(host, 6443), servedDays(host, 2379), kubeconfigDays(host)]).toEqual([365, 365, 365]);
    ssh(host, 'cmp /etc/kubernetes/admin.conf /root/.kube/config');
    expect(ssh(host, 'iptables -S INPUT')).not.toContain('tcp-reset');
  }
  expect(changed(run(stacked, 'renew', '--check'))).toEqual([]);
});

it("they approve the kubelets' requests for new serving certificates", slow, async () => {
  const { failed } = await withApiClient(createClient(), 'kubelet approver', async () => {
    for (const host of nodes) {
      ssh(host, backdateCommand(kubeletServingFile, '/etc/kubernetes/pki/ca'));
      expect(daysLeft(host, `cat ${kubeletServingFile}`)).toBe(20);
      ssh(host, 'systemctl restart kubelet');
    }
    hurry('mn02', approverTimer, 'OnCalendar=*:*:0/10');
    const isRenewed = (host: HostName): boolean => daysLeft(host, `cat ${kubeletServingFile}`) === 365;
    await waitUntil('the kubelets have new certificates', 300, () => nodes.every(isRenewed));
    stopHurrying('mn02');
  });

  expect.soft(failed).toEqual([]);
  expect(nodes.map((host) => servedDays(host, 10_250))).toEqual([365, 365, 365]);
  expectConverged(stacked);
});

it("they renew an external etcd's certificates without a restart", slow, async () => {
  // mn02 has no member, so it gets its client certificate from the signer on mn01.
  const hosts = ['mn01', 'mn02'] as const;
  const shape: Shape = { controlPlane: hosts, etcd: ['mn01'], vars: { cluster: { etcd: 'external' } } };
  resetHosts(shape);
  run(shape, 'site');
  const clientFile = ssh('mn01', "sed -n 's/.*--etcd-certfile=//p' /etc/kubernetes/manifests/kube-apiserver.yaml");
  const certificates = [
    ['mn01', '/etc/etcd/pki/member.crt'],
    ['mn01', clientFile],
    ['mn02', clientFile],
  ] as const;
  for (const [host, path] of certificates) {
    const pair = ssh(host, `cat ${path} ${path.replace(/crt$/, 'key')}`);
    const resign = resignCommand('/run/pair', '/run/pair', '/etc/etcd/pki/ca', 50);
    ssh(host, `cat >${path}`, `${ssh('mn01', `umask 077; cat >/run/pair; ${resign}`, `${pair}\n`)}\n`);
  }
  const listDays = (): readonly number[] => certificates.map(([host, path]) => daysLeft(host, `cat ${path}`));
  expect(listDays()).toEqual([50, 50, 50]);
  const before = listProcesses(hosts);

  const { failed } = await withApiClient(createClient(), 'etcd timers', () => {
    hurry('mn01', signerTimer, 'OnCalendar=*:*:0/10');
    return elapseTimers(['mn02', 'mn01']);
  });

  expect.soft(failed).toEqual([]);
  expect([...listDays(), servedDays('mn01', 2379)]).toEqual([365, 365, 365, 365]);
  expect(listProcesses(hosts)).toEqual(before);
});
