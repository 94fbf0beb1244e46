/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/endpoint, cluster/features/upgrade, kube/backup, kube/certificates, kube/control-plane, kube/drain,
   kube/encryption, kube/endpoint, kube/etcd, kube/kubeadm, playbooks/backup.ts, playbooks/patch.ts, playbooks/remove.ts,
   playbooks/renew.ts, playbooks/reset.ts, playbooks/restore.ts, playbooks/rotate-key.ts, roles/backup,
   roles/control-plane-config, roles/kube-certificates, roles/kube-proxy-config, roles/kubeadm-join, roles/kubeadm-leave,
   roles/kubeadm-reset, roles/local-haproxy, roles/os-patch, roles/restore, roles/secrets-encryption,
   roles/static-pods]
proves:
  The project of the quick start, on five hosts in two subnets, partly broken, from installation to reset: cluster with stubs
*/

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { beforeAll, expect } from 'vitest';
import { encryptionFile } from '../../../kube/encryption/config.ts';
import { addVars } from '../../e2e/adoption.ts';
import { resetHosts } from '../../e2e/cluster.ts';
import { waitUntil } from '../../e2e/leaving.ts';
import { konvergeArgs, project } from '../../e2e/project.ts';
import { changed, lab, listBoots, ssh } from '../../e2e/site.ts';
import { type ContainerName, kubernetes, mirror } from '../../lab/layout.ts';
import { suppliedVersions } from '../../lab/programs.ts';
import { createProject, editHosts, pack } from '../../lab/quick-start.ts';
import { addressIn, hostsOf, type Shape } from '../../lab/shape.ts';
import { readAdmin, statusWith } from '../in-place.ts';
import { atText, killAt } from '../kill-playbook.ts';
import { installOldPackage, packageName } from '../patch-package.ts';
import { type Applications, addApplications } from './applications.ts';
import { type Cluster, inProject } from './cluster.ts';
import { addConditions, expectRefusalsForWebhook, restartOtherPods } from './conditions.ts';
import { buildWithHardenedHost } from './hardened-host.ts';
import { createCanary } from './invariants.ts';
import { scenario } from './scenario.ts';
import { addressHolder, holdsAddress } from './static-pod.ts';
import { confirmed, renew, reset, restore, upgrade } from './steps.ts';

const [cp1, cp2, cp3, worker1, worker2] = ['xn01', 'xn02', 'xn03', 'xn04', 'xn06'] as const;
const shape: Shape = { controlPlane: [cp1, cp2, cp3], workers: [worker1, worker2], routed: [cp3, worker2] };
const machines = hostsOf(shape);
/** The database's nodes are drained one right after the other. No replica is on the worker that loses power. */
const applications: Applications = {
  observer: cp2,
  databaseNodes: [cp1, cp2],
  frontendNodes: [cp1, cp2, worker1],
  startSeconds: 30,
};
const domain = 'konverge-lab.test';

beforeAll(() => {
  const others = readFileSync('/etc/hosts', 'utf8').replaceAll(new RegExp(`^.*\\.${domain}\n`, 'gm'), '');
  writeFileSync(
    '/etc/hosts',
    machines.map((name) => `${addressIn(shape, name)} ${name}.${domain}\n`).join('') + others,
  );
  return () => writeFileSync('/etc/hosts', others);
});

/** The lab's known_hosts has only addresses, so SSH keeps them. */
const withDnsNames = (text: string): string =>
  text.replaceAll(/(\w+): \{ address: ('.*'), ssh \}/g, `$1: { address: '$1.${domain}', ssh: { ...ssh, host: $2 } }`);

const runsWith = (flag: string): readonly string[] =>
  shape.controlPlane.filter((name) => ssh(name, 'ps -eo args').includes(` ${flag}`));

/** Returns the name of the key that encrypts the canary Secret in etcd. */
function readSecretKey(cluster: Cluster): string | undefined {
  const login = '--cacert DIR/ca.crt --cert DIR/peer.crt --key DIR/peer.key'.replaceAll(
    'DIR',
    '/etc/kubernetes/pki/etcd',
  );
  const stored = cluster.kubectl(
    `-n kube-system exec etcd-${cp2} -- etcdctl ${login} get /registry/secrets/default/test`,
  );
  expect(stored).not.toContain('canary');
  return /k8s:enc:secretbox:v1:([^:]+):/.exec(stored)?.[1];
}

async function cutPower(host: ContainerName): Promise<void> {
  lab('cut', host);
  const state = `kubectl --kubeconfig /etc/kubernetes/admin.conf get node ${host} --no-headers`;
  await waitUntil(`${host} is not Ready`, 180, () => ssh(cp2, state).includes('NotReady'));
}

const withoutWorker2 = ['--limit', `!${worker2}`];

/** Expects that the command changes nothing, and has a note about the worker that it leaves out. */
function expectOnlyRemainingWork(cluster: Cluster, command: string): void {
  const run = cluster.run(command, ...withoutWorker2);
  expect(changed(run), `changes of ${command}`).toEqual([]);
  expect(run.stdout, `events of ${command}`).toMatch(new RegExp(`"type":"note".*${worker2}`));
}

scenario(inProject, { shape, version: kubernetes.previousMinor, cordoned: cp3, applications }, [
  {
    title: 'site builds the previous minor version, on hosts that have DNS names',
    isOutage: true,
    async run(cluster) {
      resetHosts(shape);
      rmSync(dirname(project), { recursive: true, force: true });
      createProject(project, process.env['KONVERGE_LAB_SOURCE'] ?? pack(dirname(project)), shape, { labNames: true });
      editHosts(project, withDnsNames);
      addVars({ versions: { kubernetes: cluster.version } });
      await buildWithHardenedHost(cluster, worker2);
      addApplications(applications);
      createCanary(cluster);
      addConditions(cluster, cp3);
    },
  },
  {
    title: 'upgrade and patch refuse while a webhook rejects every pod',
    // On two cores, the load of the API client would count towards the time of each refusal.
    isOutage: true,
    run(cluster) {
      installOldPackage(cp1);
      const commands = [`upgrade -e versions.kubernetes=${kubernetes.default}`, 'patch'];
      expectRefusalsForWebhook(cluster, [...commands.map((line) => `${line} --check`), ...commands]);
    },
  },
  {
    title: 'upgrade rolls back a component that does not start',
    isUnfinished: true,
    run(cluster) {
      addVars({ versions: { kubernetes: kubernetes.default } });
      const scheduler = `${mirror.registry}/kube-scheduler:v${kubernetes.default}`;
      ssh(cp1, `ctr -n k8s.io images tag --force $(ctr -n k8s.io images ls -q | grep -m1 /pause:) ${scheduler}`);
      const { failures } = cluster.attempt('upgrade');
      ssh(cp1, `ctr -n k8s.io images rm ${scheduler}`);
      expect(failures.map(({ host }) => host)).toEqual([cp1]);
      expect(JSON.stringify(failures)).toMatch(/(?=.*kube-scheduler).*the previous manifest was restored/);
      expect(ssh(cp1, 'cat /etc/kubernetes/manifests/kube-scheduler.yaml')).toContain(`:v${cluster.version}`);
    },
  },
  {
    title: 'upgrade installs the next minor version without a worker that is down',
    drains: true,
    state: { version: kubernetes.default },
    isUnfinished: true,
    async run(cluster) {
      await cutPower(worker2);
      expect(cluster.attempt('upgrade').stdout).toContain(`--limit '!${worker2}'`);
      await upgrade(cluster, ...withoutWorker2);
      const images = cluster.kubectl(
        '-n kube-system get pods -l k8s-app=kube-proxy -o custom-columns=:.spec.nodeName,:.spec.containers[0].image',
      );
      expect(images.match(new RegExp(`^\\S+(?= .*:v${cluster.version}$)`, 'gm'))).toEqual(
        expect.arrayContaining([cp1, cp2, cp3, worker1]),
      );
      for (const command of ['site', 'renew']) expectOnlyRemainingWork(cluster, command);
    },
  },
  {
    title: 'patch installs the pending update without that worker, and reboots only its node',
    drains: true,
    isUnfinished: true,
    async run(cluster) {
      await cluster.runWithKill('patch', ...withoutWorker2);
      expect(ssh(cp1, 'dpkg --audit; apt-mark showhold | grep -cx -e kubeadm -e kubelet -e kubectl')).toBe('3');
      expect(ssh(cp1, `dpkg-query -W ${packageName}; cat /etc/${packageName}.conf`)).toBe(`${packageName}\t2\nedited`);
      expect([cp1, cp2, cp3, worker1].map((name) => listBoots(name).length)).toEqual([2, 1, 1, 1]);
      expectOnlyRemainingWork(cluster, 'patch');
    },
  },
  {
    title: 'upgrade gives that worker the new version after it has returned',
    drains: true,
    run(cluster) {
      lab('start', worker2);
      cluster.kubectl(`wait --for=condition=Ready --timeout=180s node/${worker2}`);
      cluster.run('upgrade');
    },
  },
  {
    title: 'site rolls back an invalid flag on the first node, and gives it to no other',
    run(cluster) {
      // Without bootstrapsigner, the value would be refused before konverge connects.
      const controllers = 'controllers=nonsense,bootstrapsigner,tokencleaner';
      const { failures, stdout } = cluster.attempt('site', '-e', `kubeadm.controllerManagerExtraArgs.${controllers}`);
      expect(failures.map(({ host }) => host)).toEqual([cp1]);
      expect(stdout).toContain('is not in the list of known controllers');
      expect(runsWith(`--${controllers}`)).toEqual([]);
      // The failed run does not wait for the kubelet's startup probe, which succeeds up to 20 seconds after the start.
      cluster.kubectl(`-n kube-system wait --for=condition=Ready --timeout=60s pod/kube-controller-manager-${cp1}`);
    },
  },
  {
    title: 'site applies flags, a name in the certificates, the audit log, Pod Security and a static pod',
    async run(cluster) {
      addVars({
        cluster: { certSANs: ['api.example.test'] },
        kubeadm: { schedulerExtraArgs: { v: '3' }, kubeProxy: { metricsBindAddress: '0.0.0.0:10249' } },
        security: { audit: {}, podSecurity: {} },
        staticPods: { [addressHolder.file]: addressHolder.manifest },
      });
      await cluster.runWithKill('site');
      expect(machines.filter(holdsAddress)).toEqual(machines);
      expect(runsWith('--v=3')).toEqual(shape.controlPlane);
      const names =
        'openssl s_client -connect 127.0.0.1:6443 </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName';
      for (const host of shape.controlPlane) {
        expect(ssh(host, names)).toContain('DNS:api.example.test');
        const server = `--server=https://${addressIn(shape, host)}:6443`;
        const runPrivileged = () => cluster.kubectl(`${server} run refused --privileged --image=none --dry-run=server`);
        expect(runPrivileged).toThrow('violates PodSecurity');
        expect(ssh(host, 'cat /var/log/kubernetes/audit/*.log | grep -c refused')).not.toBe('0');
      }
      expect(cluster.kubectl('-n kube-system get configmap kubeadm-config -o yaml')).toContain('api.example.test');
      const metrics = `curl -s -o /dev/null -w '%{http_code}' http://${addressIn(shape, worker1)}:10249/metrics`;
      expect(ssh(cp1, metrics)).toBe('200');
      expect(cluster.attempt('site', '--check', '-e', 'cluster.podSubnet=10.99.0.0/16').stdout).toContain(
        'cluster.podSubnet would change from 10.244.0.0/16 to 10.99.0.0/16',
      );
    },
  },
  renew,
  {
    title: 'rotate-key encrypts the Secret with a new key',
    async run(cluster) {
      const before = readSecretKey(cluster);
      await cluster.runWithKill('rotate-key');
      expect(readSecretKey(cluster)).not.toBeOneOf([before, undefined]);
      expect(new Set(shape.controlPlane.map((host) => ssh(host, `sha256sum ${encryptionFile}`))).size).toBe(1);
    },
  },
  {
    title: 'both stages of rotate-ca replace the CAs, and the old admin is rejected',
    async run(cluster) {
      const { client } = readAdmin(cp1);
      const oldLogins = () => shape.controlPlane.map((host) => statusWith(host, '--cert /run/input', client));
      await cluster.runWithKill('rotate-ca', ...confirmed);
      expect(oldLogins()).toEqual(['200', '200', '200']);
      expect(cluster.attempt('site').stdout).toContain('the rotation of the CAs has not finished');
      expect(changed(cluster.run('rotate-ca', ...confirmed))).toEqual([]);
      expect(cluster.attempt('rotate-ca', '--finish', ...confirmed).stdout).toContain('Pod default/shop-');
      restartOtherPods(cluster);
      await cluster.runWithKill('rotate-ca', '--finish', ...confirmed);
      expect(oldLogins()).toEqual(['401', '401', '401']);
    },
  },
  restore,
  {
    title: 'site changes nothing on the other hosts after the first control-plane node is lost during patch',
    drains: true,
    isOutage: true,
    isUnfinished: true,
    async run(cluster) {
      // While it installs an update, the node is drained and every haproxy has disabled its backend.
      installOldPackage(cp1);
      const installing = `Setting up ${packageName}`;
      const killed = await killAt(atText(installing), konvergeArgs('patch', '--json'), project);
      expect(killed).toEqual({ killedAt: installing, failures: [] });
      expect(JSON.stringify(cluster.status().findings)).toContain('patch was started but has not finished');
      await cutPower(cp1);
      const run = cluster.attempt('site');
      expect(run.stdout).toContain(`the haproxy backend ${cp1} stays disabled`);
      expect([run.code, changed(run), run.failures.map(({ host }) => host)]).toEqual([4, [], [cp1]]);
    },
  },
  {
    title: 'remove and site replace that node with a new machine',
    async run(cluster) {
      const [entry, leaving] = [`${cp1}: { `, `${cp1}: { state: 'leaving', `];
      editHosts(project, (text) => text.replace(entry, leaving));
      await cluster.runWithKill('remove', '--yes', cp1);
      expect(ssh(worker1, 'cat /etc/haproxy/konverge.cfg')).not.toContain(addressIn(shape, cp1));
      expect(ssh(cp2, 'kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes -o name')).not.toContain(cp1);
      lab('reset', cp1);
      editHosts(project, (text) => text.replace(leaving, entry));
      await cluster.runWithKill('site');
      expect(machines.filter(holdsAddress)).toEqual(machines);
    },
  },
  {
    ...reset,
    async run(cluster) {
      await reset.run(cluster);
      // The stub of crictl can only kill a container.
      if (suppliedVersions('crictl').length > 0) expect(machines.filter(holdsAddress)).toEqual([]);
    },
  },
]);
