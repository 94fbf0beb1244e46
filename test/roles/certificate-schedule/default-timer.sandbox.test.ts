import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { renewalFindings } from '../../../cluster/features/certificates/status.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { host, plannedContent, planRole } from '../../../entries/testing.ts';
import { approverProgram, kubesprayRenewalTimer, renewalProgram } from '../../../kube/certificates/timer.ts';
import { timerObstaclesProbe } from '../../../kube/certificates/timer-obstacle.ts';
import { lateRenewalDays } from '../../../kube/certificates/vars.ts';
import { staticPods } from '../../../kube/control-plane/static-pod.ts';
import { sh } from '../../../lib/index.ts';
import { certificateSchedule } from '../../../roles/certificate-schedule/index.ts';
import { runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const day = 86_400;
const hosts = [1, 2, 3].map((n) => host(`mn0${n}`, `127.0.0.${n}`, 'controlPlane'));
const manifests = Object.fromEntries(
  staticPods.map((pod) => [`etc/kubernetes/manifests/${pod}.yaml`, 'apiVersion: v1\nmetadata:\n  name: pod\n']),
);
const members = [
  'a1, started, mn01, https://127.0.0.1:2380, x, false',
  'b2, started, mn02, https://127.0.0.2:2380, x, false',
];

/** Runs the default program with stubs until its first wait. The components have run for `age` days, and the certificate was written now. */
async function runDefaultTimer(daysLeft: number, age: number): Promise<readonly string[]> {
  const plan = await planRole(certificateSchedule({ users: [], endpointMode: 'node-local' }), { hosts });
  const root = await createFileTree({
    ...manifests,
    'etc/kubernetes/pki/sa.pub': '',
    'run/konverge.lock': '',
    calls: '',
  });
  const pair = `${root}/etc/kubernetes/pki/apiserver`;
  await runOn(
    'dash',
    sh`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=api -days ${daysLeft} -keyout ${pair}.key -out ${pair}.crt`,
  );
  const stubs = await stubCommands({
    kubeadm: `echo "$*" >>${root}/calls`,
    kubectl: `case $* in
  *'member list') printf '%s\\n' ${members.map((member) => `'${member}'`).join(' ')} ;;
  *move-leader*) echo "$*" | grep -o 'move-leader.*' >>${root}/calls ;;
esac`,
    'systemd-run': `echo "$*" | grep -o -- '-I INPUT -d [0-9.]*' >>${root}/calls`,
    curl: 'exit 7',
    pidof: 'exit 1',
    pgrep: 'echo $GROUP',
    ps: `echo ${age * day}`,
    sleep: 'kill -- "-$GROUP"',
  });
  const program = rebaseScript(root, { ...sh``, text: `export GROUP=$$\n${plannedContent(plan, renewalProgram)}` });
  await runOn('dash', sh`setsid --wait --fork sh -c ${program.text}`, { path: [stubs] }, '');
  return (await readFile(join(root, 'calls'), 'utf8')).split('\n').filter(Boolean);
}

const restart = ['move-leader b2', '-I INPUT -d 127.0.0.1'];

test.each([
  ['leaves a cluster alone whose files are only newer than its components', 61, 300, []],
  ['renews a certificate that is due, and prepares the restart', 59, 1, ['certs renew apiserver', ...restart]],
  ['restarts components that must still have a certificate which is due', 365, 306, restart],
])('the default timer %s', async (_, daysLeft, age, calls) => {
  expect(await runDefaultTimer(daysLeft, age)).toEqual(calls);
});

test.each([
  [undefined, 60],
  [90, 15],
  [3650, 60],
  [7, 2],
])('the default timer renews certificates of %s days when %d remain', (lifetime, days) => {
  expect(lateRenewalDays(lifetime)).toBe(days);
});

const podWith = (path: string): string =>
  JSON.stringify({ kind: 'Pod', metadata: { name: 'kube-vip' }, spec: { volumes: [{ hostPath: { path } }] } });
const ownPod = 'etc/kubernetes/manifests/own.yaml';

test.each<[string, Record<string, string>, number, RegExp]>([
  ['a new host', {}, 0, /not running/],
  ['a CA with its key', { 'etc/kubernetes/pki/ca.crt': 'a', 'etc/kubernetes/pki/ca.key': 'a' }, 0, /not running/],
  ['a static pod without credentials', { [ownPod]: podWith('/srv') }, 0, /not running/],
  [
    'kube-vip',
    { [ownPod]: podWith('/etc/kubernetes/admin.conf') },
    1,
    /cannot restart the static pod default\/kube-vip/,
  ],
  ['an external CA', { 'etc/kubernetes/pki/ca.crt': 'a' }, 1, /ca\.key is missing/],
  ["Kubespray's timer", { [kubesprayRenewalTimer.slice(1)]: '' }, 1, /^$/],
])('status judges a missing timer with %s', async (_, files, count, message) => {
  const root = await createFileTree(files);
  const script = rebaseScript(root, timerObstaclesProbe.script);
  const text = script.text.replace('/etc/systemd', `${root}/etc/systemd`);
  const timerObstacles = timerObstaclesProbe.parse((await runOn('dash', { ...script, text })).stdout);
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' } });
  const node = { name: 'mn01', address: '10.0.0.1', groups: ['controlPlane'], vars };

  const findings = renewalFindings({ timerObstacles, schedule: undefined }, node, 300, new Date(0));

  expect(timerObstacles).toHaveLength(count);
  expect(findings.map((finding) => finding.message).join()).toMatch(message);
  expect(renewalFindings({ schedule: 'never' }, node, 300, new Date(0))).toEqual([]);
});

test.each([
  [{ servingNodes: [{ name: 'mn01', address: '127.0.0.1' }] }, true],
  [{ servingNodes: [{ name: 'mn01', address: '127.0.0.1' }], schedule: 'never' }, false],
  [{}, false],
])('with %j, there is a timer for the kubelets: %s', async (vars, expected) => {
  expect(JSON.stringify(await planRole(certificateSchedule(vars), { hosts })).includes(approverProgram)).toBe(expected);
});
