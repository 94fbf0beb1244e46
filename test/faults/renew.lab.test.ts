/* evidence
needs: default cluster
keepsDefaultCluster: true
covers:
  [kube/certificates, kube/control-plane, playbooks/renew.ts, roles/kube-certificates, roles/kubeconfig,
   roles/kubelet-certificate]
proves:
  Certificate renewal, also after expiry: cluster with stubs
*/

import { describe, expect, it } from 'vitest';
import { changed, playbook, type SiteRun, site, ssh } from '../e2e/site.ts';
import { groups, type HostName, hosts } from '../lab/layout.ts';
import { killProcesses, stopUnit } from '../support/inject.ts';
import { printEmbedded, resignCommand, setDaysLeft, setKubeconfigDaysLeft, signers } from './aged-certificates.ts';
import { startApiPoller, stopApiPoller } from './observers.ts';

const renew = (...args: readonly string[]) => playbook('playbooks/renew.ts', ...args);

const clientFile = '/var/lib/kubelet/pki/kubelet-client-current.pem';

const expireClient = resignCommand('/run/client', '/run/client', '/etc/kubernetes/pki/ca', -1);

/** Expires the certificates of a control-plane node that `kubeadm certs renew` renews, also those in kubeconfig files. */
function expireCertificates(host: HostName): void {
  setDaysLeft(host, -1);
  setKubeconfigDaysLeft(host, -1);
  expectExpired(host, printEmbedded('/etc/kubernetes/admin.conf', 'certificate'));
  for (const name of Object.values(signers).flat()) expectExpired(host, `cat /etc/kubernetes/pki/${name}.crt`);
}

function expectExpired(host: HostName, printCertificate: string): void {
  expect(ssh(host, `${printCertificate} | openssl x509 -noout -checkend 0 || :`)).toBe('Certificate will expire');
}

function expireKubeletCertificate(host: HostName): void {
  ssh(
    host,
    `umask 077; cp ${clientFile} /run/client; { ${expireClient}; sed -n '/BEGIN.*KEY/,/END.*KEY/p' /run/client; } >/run/ended; cat /run/ended >$(readlink -f ${clientFile}); rm /run/client /run/ended`,
  );
  expectExpired(host, `cat ${clientFile}`);
}

/** Simulates a power failure: kills the control plane on all nodes, and then starts the kubelets with the files on disk. */
function powerCycle(): void {
  const kill = (...programs: readonly string[]): void => {
    for (const name of groups.controlPlane) ssh(name, killProcesses(...programs));
  };

  for (const name of groups.controlPlane) ssh(name, stopUnit('kubelet'));
  // These exit by themselves once the API is down.
  kill('kube-controller-manager', 'kube-scheduler');
  kill('kube-apiserver', 'etcd');
  for (const name of groups.controlPlane) ssh(name, 'systemctl start kubelet');
}

/** Waits until a new etcd accepts connections without answering, as it does until it has a quorum. */
const awaitSilentEtcd = `for attempt in $(seq 90); do
  timeout 2 openssl s_client -connect 127.0.0.1:2379 </dev/null >/dev/null 2>&1
  [ $? != 124 ] || exit 0
  sleep 1
done
exit 1`;

/** The time includes the start of Node, which the times of the events do not. */
function secondsUntilFirstChange({ stdout, seconds }: SiteRun): number {
  const events = stdout.match(/^\{.*/gm)?.map((line) => JSON.parse(line)) ?? [];
  const first = events.find(({ status }) => status === 'changed');
  return first === undefined ? Number.POSITIVE_INFINITY : seconds - (events.at(-1).at - first.at) / 1000;
}

/** Returns the serial number and expiry date of the certificates that the API server and etcd present. */
const servedCertificates = (host: HostName): readonly string[] =>
  [6443, 2379].map((port) =>
    ssh(
      host,
      `openssl s_client -connect ${hosts[host].address}:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial -enddate`,
    ),
  );

describe('certificates that expire in ten days', () => {
  it('--check lists the renewal and writes nothing', () => {
    for (const name of groups.controlPlane) setDaysLeft(name, 10);
    const checksums = () =>
      groups.controlPlane.map((name) => ssh(name, 'cd /etc/kubernetes && sha256sum pki/*.crt pki/etcd/*.crt *.conf'));
    const before = checksums();
    const plan = renew('--check');
    expect(plan.failures).toEqual([]);
    expect(changed(plan)).toContain('mn03 kube-certificates certificates kubeadm');
    expect(checksums()).toEqual(before);
  });

  it('renew replaces the served certificates without a failed request', () => {
    const before = groups.controlPlane.flatMap(servedCertificates);
    startApiPoller();
    const run = renew();
    const requests = stopApiPoller();
    process.stdout.write(`renewed in ${run.seconds.toFixed(0)} s; ${JSON.stringify(requests)}\n`);
    expect(run.failures).toEqual([]);
    const after = groups.controlPlane.flatMap(servedCertificates);
    expect(after.filter((certificate) => before.includes(certificate))).toEqual([]);
    expect(requests.failed).toEqual([]);
    // The user's copy of admin.conf was updated too.
    expect(ssh('mn01', 'kubectl get nodes -o name').split('\n')).toHaveLength(5);
  });

  it('a second run changes nothing', () => {
    expect(changed(renew())).toEqual([]);
  });

  it('renew restarts the components if an earlier run stopped before the restart', () => {
    const before = servedCertificates('mn02');
    ssh('mn02', 'kubeadm certs renew all');
    const run = renew();
    expect(run.failures).toEqual([]);
    expect(new Set(run.resources.filter(({ status }) => status === 'changed').map(({ kind }) => kind))).toEqual(
      new Set(['certificates-in-use', 'command']),
    );
    expect(servedCertificates('mn02').filter((certificate) => before.includes(certificate))).toEqual([]);
  });
});

describe('a cluster whose certificates have all expired', () => {
  it('renew starts within 30 s after a restart, while etcd waits for a quorum', () => {
    for (const name of groups.controlPlane) expireCertificates(name);
    powerCycle();
    for (const name of groups.controlPlane) ssh(name, awaitSilentEtcd);

    const run = renew();
    const waited = secondsUntilFirstChange(run);
    process.stdout.write(`first change after ${waited.toFixed(0)} s; recovered in ${run.seconds.toFixed(0)} s\n`);
    expect(run.failures).toEqual([]);
    expect(waited).toBeLessThan(30);
    for (const name of groups.controlPlane) expect(ssh(name, 'kubectl get --raw /readyz')).toBe('ok');
    expect(site()).toMatchObject({ code: 0, failures: [] });
  });

  // These kubelets cannot start, so neither can the control plane.
  it('one run recovers the control plane, its kubelets and a worker', () => {
    // Only control-plane nodes have the CA key.
    const pem = ssh('wn01', `cat ${clientFile}`);
    const resign = resignCommand('/run/client.pem', '/run/client.pem', 'ca', -1);
    const expired = ssh(
      'mn01',
      `cd /etc/kubernetes/pki && umask 077 && printf '%s\\n' '${pem}' >/run/client.pem && ${resign}; rm -f /run/client.pem`,
    );
    const key = pem.slice(pem.search(/-----BEGIN [A-Z ]*PRIVATE KEY/));
    ssh(
      'wn01',
      `systemctl stop kubelet; printf '%s\\n' '${expired}' '${key}' >$(readlink -f ${clientFile}); systemctl start kubelet`,
    );
    for (const name of groups.controlPlane) {
      expireCertificates(name);
      expireKubeletCertificate(name);
    }
    powerCycle();
    expect(ssh('mn01', 'kubectl get nodes 2>/dev/null || echo unavailable')).toBe('unavailable');

    const run = renew();
    process.stdout.write(`recovered in ${run.seconds.toFixed(0)} s\n`);
    expect(run.failures).toEqual([]);
    expect(secondsUntilFirstChange(run)).toBeLessThan(30);
    for (const name of ['mn01', 'wn01']) {
      expect(changed(run)).toContain(`${name} kubelet-certificate kubelet-certificate ${name}`);
    }
    expect(ssh('wn01', 'kubectl --kubeconfig /etc/kubernetes/kubelet.conf get node wn01 -o name')).toBe('node/wn01');
    expect(changed(renew())).toEqual([]);
    expect(site()).toMatchObject({ code: 0, failures: [] });
  });
});
