/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [kube/certificates, kube/drift, kube/control-plane/back-off.ts, commands/status/pki-causes.ts]
proves:
  Diagnosis and repair of replaced certificates and keys: cluster with stubs
*/

import { execFileSync } from 'node:child_process';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { printStaticPodPid, type StaticPod } from '../../kube/control-plane/static-pod.ts';
import { pkiDir } from '../../kube/paths.ts';
import { quote } from '../../lib/script/sh.ts';
import { changed, expectSuccess, inventoryFile, site, ssh } from '../e2e/site.ts';
import { runStatus } from '../e2e/status.ts';
import { sshArguments } from '../lab/identity.ts';
import { hosts } from '../lab/layout.ts';
import { changeFile, deletePaths, killProcesses } from '../support/inject.ts';

/** Replaces the files of the pki directory on one control-plane node of three. */

const [node, other] = ['mn03', 'mn01'] as const;
const saved = '/root/pki-before';
const inPki = (command: string, input = '') => ssh(node, `cd ${pkiDir} && ${command}`, input);
const readOther = (file: string) => `${ssh(other, `cat ${pkiDir}/${file}`)}\n`;

/** Returns a new key, or a public key or self-signed certificate for one, as the file's extension requires. */
function generate(file: string): string {
  const key = 'openssl ecparam -name prime256v1 -genkey -noout';
  if (file.endsWith('.key')) return inPki(key);
  if (file.endsWith('.pub')) return inPki(`${key} | openssl pkey -pubout`);
  return inPki(`${key} | openssl x509 -in ${file} -signkey /dev/stdin 2>/dev/null`);
}

const replace = (file: string, content: string) => inPki(changeFile(file, `cat >${file}`), content);

const putBack = () => inPki(`cp -a ${saved}/. .`);
const save = () => inPki(`rm -rf ${saved} && cp -a . ${saved}`);

const pidOf = (pod: StaticPod) => ssh(node, `${printStaticPodPid(pod).text} || :`);
const listPids = () => (['etcd', 'kube-apiserver', 'kube-controller-manager'] as const).map(pidOf);

const findCauses = () =>
  runStatus().status.findings.filter(({ severity, causedBy }) => severity === 'error' && causedBy === undefined);

/** Runs a command that `status` has printed. The functions only add the lab's inventory and login. */
function follow(command = 'false'): void {
  const logins = Object.values(hosts).map(
    ({ name, address }) => `${address}) shift 2; command ssh ${sshArguments(name).map(quote).join(' ')} "$@" ;;`,
  );
  const script = `ssh() { case $1 in ${logins.join(' ')} *) return 1 ;; esac; }
npx() { name=$2; shift 2; node --import tsx "playbooks/$name.ts" --inventory ${inventoryFile} "$@"; }
${command}`;
  const startedAt = performance.now();
  execFileSync('bash', ['-o', 'pipefail', '-c', script], { stdio: 'inherit' });
  process.stdout.write(`${command}: ${Math.round((performance.now() - startedAt) / 1000)} s\n`);
}

/** Follows the advice for the only cause. A complete `site` then verifies the cluster, and has nothing left to do. */
function expectRepair(message: string): void {
  const causes = findCauses();
  expect(causes).toMatchObject([{ host: node, message: expect.stringContaining(message) }]);
  follow(causes[0]?.command);
  expect(listPids()).not.toContain('');

  const run = expectSuccess('site', site());
  expect(changed(run)).toEqual([]);
  expect(run.stdout).not.toMatch(/"kubeadm-(?:drift|key-differs)"/);
  expect(findCauses()).toEqual([]);
  save();
}

/** Kills the pod, which cannot start again, until the kubelet waits at least 80 s before the next attempt. */
async function crashIntoBackOff(pod: StaticPod): Promise<void> {
  const since = ssh(node, 'date +%s');
  ssh(node, killProcesses(pod));
  const longBackOff = `back-off [1-5]m[0-9]+s restarting failed container=${pod} `;
  const count = () => Number(ssh(node, `journalctl -u kubelet --since @${since} | grep -cE '${longBackOff}' || :`));
  await expect.poll(count, { timeout: 240_000, interval: 1000 }).toBeGreaterThan(0);
  expect(pidOf(pod)).toBe('');
}

beforeAll(() => void save());

afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  putBack();
  ssh(node, 'systemctl restart kubelet');
});

afterAll(() => void inPki(`rm -rf ${saved} ./*.~*~ etcd/*.~*~`));

it('status names each file that was replaced with that of another node or with a new key, without a restart', () => {
  const files = inPki('find . -type f | cut -c 3- | sort').split('\n');
  expect(files).toHaveLength(22);
  expect(findCauses()).toEqual([]);
  const pids = listPids();

  const missed = files.filter((file) => {
    const isShared = readOther(file) === `${inPki(`cat ${file}`)}\n`;
    replace(file, isShared ? generate(file) : readOther(file));
    const causes = findCauses().filter(({ area }) => area === 'certificate');
    putBack();

    process.stdout.write(`${file}: ${causes.map(({ message }) => message).join(' | ')}\n`);
    const [{ host, message, command } = {}, ...more] = causes;
    return host !== node || !message?.includes(`${pkiDir}/${file}`) || command === undefined || more.length > 0;
  });

  expect(missed).toEqual([]);
  expect(listPids()).toEqual(pids);
});

it("the API server's certificate and key of another node work, and stay", () => {
  for (const file of ['apiserver.crt', 'apiserver.key']) replace(file, readOther(file));
  expect(changed(site('--tags', 'kubeadm-files', '-e', 'kubeadm.repairDrift=true'))).toEqual([]);
  putBack();
});

it("a member with another node's peer certificate gets its own", async () => {
  for (const file of ['etcd/peer.crt', 'etcd/peer.key']) replace(file, readOther(file));
  // Existing connections keep working.
  ssh(node, killProcesses('etcd'));
  await expect.poll(() => pidOf('etcd'), { timeout: 120_000, interval: 1000 }).not.toBe('');
  await expect
    .poll(() => runStatus().status.etcd?.members.find(({ name }) => name === node)?.healthy, { timeout: 60_000 })
    .toBe(false);

  expectRepair(`etcd/peer.crt is not valid for ${hosts[node].address}`);
});

it('an API server that crashes because of its key starts with the repair', async () => {
  replace('apiserver.key', generate('apiserver.key'));
  await crashIntoBackOff('kube-apiserver');

  expectRepair('apiserver.key does not match');
});

it('site starts the member whose deleted certificate it has issued again', async () => {
  inPki(deletePaths('etcd/peer.crt', 'etcd/peer.key'));
  await crashIntoBackOff('etcd');

  const kubelet = ssh(node, 'pidof kubelet');
  expectSuccess('site', site());
  expect(ssh(node, 'pidof kubelet')).not.toBe(kubelet);
  expect(findCauses()).toEqual([]);
  save();
});

it('after a manual repair, status does not advise it again, and site ends the back-off', async () => {
  inPki(deletePaths('front-proxy-client.key'));
  await crashIntoBackOff('kube-apiserver');
  putBack();

  expect(findCauses()).toMatchObject([{ host: node, mend: expect.stringContaining('`systemctl restart kubelet`') }]);
  // A complete run may take longer to reach that role than the back-off lasts.
  const run = expectSuccess('site', site('--tags', 'kubeadm-init'));
  expect(changed(run)).toEqual([`${node} kubeadm-init command back-off of the static pods`]);
  await expect.poll(findCauses, { timeout: 120_000 }).toEqual([]);
});

it('a service account key of its own is never overwritten by site, but by the command of status', async () => {
  replace('sa.key', inPki('openssl genrsa 2048 2>/dev/null'));
  replace('sa.pub', inPki('openssl pkey -in sa.key -pubout'));
  ssh(node, killProcesses('kube-apiserver'));
  const token = (via: typeof node | typeof other, command: string) =>
    ssh(via, `kubectl --server https://${hosts[via].address}:6443 ${command} 2>&1 || :`);
  const logIn = () => {
    const issued = token(node, '--kubeconfig /etc/kubernetes/admin.conf create token default');
    return token(
      other,
      `--kubeconfig /dev/null --certificate-authority ${pkiDir}/ca.crt --token ${quote(issued)} auth whoami`,
    );
  };
  await expect.poll(() => runStatus().status.apiServers.every(({ ready }) => ready), { timeout: 120_000 }).toBe(true);
  expect(logIn()).toContain('Unauthorized');

  const run = site('--tags', 'kubeadm-files');
  expect(changed(run)).toEqual([]);
  expect(run.failures).toMatchObject([{ host: node, error: { id: 'kubeadm-key-differs' } }]);

  expectRepair('sa.key differ from those of mn01, mn02');
  expect(logIn()).toContain('system:serviceaccount:default:default');
});

it('a node with the etcd CA of another cluster gets that of the others', async () => {
  replace('etcd/ca.key', generate('etcd/ca.key'));
  replace('etcd/ca.crt', inPki('openssl x509 -in etcd/ca.crt -signkey etcd/ca.key 2>/dev/null'));

  expectRepair('etcd/ca.key differ from those of mn01, mn02');
});
