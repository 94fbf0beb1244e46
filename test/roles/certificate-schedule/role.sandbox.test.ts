import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { etcdClientFiles } from '../../../cluster/core/topology.ts';
import { parseRenewal, renewalFindings } from '../../../cluster/features/certificates/status.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { fakeHosts, host, plannedContent, planRole } from '../../../entries/testing.ts';
import { renewalProgram, signerProgram } from '../../../kube/certificates/timer.ts';
import { controlPlaneComponents } from '../../../kube/control-plane/static-pod.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { sh } from '../../../lib/index.ts';
import { certificateSchedule } from '../../../roles/certificate-schedule/index.ts';
import { annotateProgram } from '../../../roles/certificate-schedule/restart.ts';
import { findClusterConfiguration, mergeSettings } from '../../../roles/control-plane-config/cluster-configuration.ts';
import { findDueCertificates } from '../../../roles/kube-certificates/renew.ts';
import { clusterSettings, controlPlanes } from '../../support/cluster-settings.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const manifest = 'apiVersion: v1\nmetadata:\n  name: pod\nspec: {}\n';

test.each([
  [manifest, {}],
  [manifest.replace('  name', '  annotations:\n    other: x\n    a/b: old\n  name'), { other: 'x' }],
])('the timer annotates %j', async (text, others) => {
  const file = join(await createFileTree({ pod: text }), 'pod');
  const { stdout } = await runOn('dash', sh`awk -v key=a/b -v value=2027 ${annotateProgram.text} ${file} ${file}`);
  expect(parse(stdout.toString())).toEqual({
    apiVersion: 'v1',
    metadata: { name: 'pod', annotations: { ...others, 'a/b': '2027' } },
    spec: {},
  });
});

/** Runs the timer's program with stubs. Every component is down, so it is outdated, and the first wait ends the program. */
async function runTimer(lease: string, readiness: string) {
  const externalEtcd = { endpoints: ['https://10.0.0.5:2379'], caFile: '/c', certFile: '/c', keyFile: '/c' };
  const plan = await planRole(certificateSchedule({ schedule: 'monthly', users: [], externalEtcd }));
  const path = 'etc/kubernetes/manifests/kube-apiserver.yaml';
  const manifests = Object.fromEntries(
    controlPlaneComponents.map((pod) => [`etc/kubernetes/manifests/${pod}.yaml`, manifest]),
  );
  const root = await createFileTree({
    ...manifests,
    'run/konverge.lock': '',
    'etc/kubernetes/pki/apiserver.crt': '',
    calls: '',
  });
  const stubs = await stubCommands({
    kubeadm: `echo "$*" >>${root}/calls`,
    kubectl: `case $* in *create*) exit 1 ;; *'get lease'*) echo ${lease} 7 ;; *'get pods'*) echo etcd-mn02=${readiness} ;; esac`,
    pgrep: 'exit 1',
    sleep: 'kill -- "-$GROUP"',
  });
  const program = rebaseScript(root, { ...sh``, text: `export GROUP=$$\n${plannedContent(plan, renewalProgram)}` });
  await runOn('dash', sh`setsid --wait --fork sh -c ${program.text}`, { path: [stubs] }, '');
  const [calls, pod] = await Promise.all(['calls', path].map((file) => readFile(join(root, file), 'utf8')));
  return { calls, restarted: pod !== manifest };
}

test.each([
  ['another node holds the lease', `mn09 ${new Date().toISOString()}`, 'True', false],
  ['a component elsewhere is not Ready', 'mn09 2020-01-01T00:00:00Z', 'False', false],
  ['the lease of a dead node has expired', 'mn09 2020-01-01T00:00:00Z', 'True', true],
])('the timer renews the files when %s, and restarts only if it is safe', async (_, lease, readiness, restarted) => {
  expect(await runTimer(lease, readiness)).toEqual({ calls: 'certs renew apiserver\n', restarted });
});

test.each([
  ['yes\n', true],
  ['', false],
])('with never, an installed timer is removed: %j', async (answer, expected) => {
  const files = { [renewalProgram]: '', '/etc/systemd/system/konverge-certificates.timer': '' };
  const hosts = fakeHosts({ hosts: inventory, state: { files }, answer: () => answer });
  const { appliedChanges } = await hosts.run(certificateSchedule({ schedule: 'never' }), 'mn01');
  expect(appliedChanges.map(({ name }) => name).includes(`absent ${renewalProgram}`)).toBe(expected);
});

test.each([
  [undefined, 'not running'],
  ['inactive inactive', 'not running'],
  ['active failed 86400', 'failed'],
  ['active inactive 8640000', 'before the next'],
  ['active inactive 86400', undefined],
  ['active activating', undefined],
])('status reports the timer state %j', (line, message) => {
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' }, certificates: { schedule: 'monthly' } });
  const node = { name: 'mn01', address: '10.0.0.1', groups: ['controlPlane'], vars };
  const findings = renewalFindings({ renewal: parseRenewal(line), schedule: 'monthly' }, node, 40, new Date(0));
  expect(findings.map((finding) => finding.message).join()).toMatch(message ?? /^$/);
});

test.each([
  [89.5, 364, 90, false],
  [88, 364, 90, true],
  [365, 89, 90, true],
  [365, 729, 730, true],
  [365, 30, 730, false],
])('a certificate with %d days left is due at %d days for a lifetime of %d: %s', (left, days, lifetime, isDue) => {
  const now = new Date(0);
  const statuses = [{ name: 'a', path: '/a', keyFits: true, expires: new Date(left * 86_400_000) }];
  expect(findDueCertificates({ now, statuses }, now, days, { days: lifetime, config: '' })).toHaveLength(Number(isDue));
});

test("the stored configuration follows the lifetime, and kubeadm's default is no change", () => {
  const desired = (certificateValidityDays?: number) =>
    findClusterConfiguration(
      buildInitConfig({
        settings: clusterSettings({ version: '1.34.3', certificateValidityDays }),
        machine: controlPlanes[0],
        controlPlanes,
      }),
    );
  const stored = JSON.stringify({ ...desired(), certificateValidityPeriod: '8760h0m0s' });
  expect(mergeSettings(stored, desired())).toBe(stored);
  const longer = mergeSettings(stored, desired(730));
  expect(parse(longer)).toMatchObject({ certificateValidityPeriod: '17520h' });
  expect(parse(mergeSettings(longer, desired()))).toMatchObject({ certificateValidityPeriod: '8760h' });
});

test.each([
  ['a member on a control-plane node', ['controlPlane', 'etcd'], /member\.crt.*client\.crt.*restart_in_turn/s, true],
  ['a member on its own host', ['etcd'], /^(?!.*(?:kubeadm|client\.crt)).*member\.crt/s, true],
  ['a control-plane node without a member', ['controlPlane'], /^(?!.*member\.crt).*certificate-requests/s, false],
])('the timer renews the certificates of external etcd for %s', async (_, groups, content, signs) => {
  const hosts = [host('n1', '10.0.0.1', ...groups), host('n2', '10.0.0.2', 'controlPlane')];
  const externalEtcd = { endpoints: ['https://10.0.0.1:2379'], ...etcdClientFiles };
  const step = certificateSchedule({ schedule: 'monthly', externalEtcd, managedEtcd: {} });
  const plan = await planRole(step, { hosts });
  const program = plannedContent(plan, renewalProgram);
  expect(program).toMatch(content);
  expect(await runOn('dash', sh`sh -n`, {}, program)).toMatchObject({ code: 0 });
  expect(JSON.stringify(plan).includes(signerProgram)).toBe(signs);
});

test('the program is valid shell with users whose kubeconfig it updates', async () => {
  const plan = await planRole(certificateSchedule({ schedule: 'monthly', users: ['root', 'ops'] }));
  expect(await runOn('dash', sh`sh -n`, {}, plannedContent(plan, renewalProgram))).toMatchObject({ code: 0 });
});
