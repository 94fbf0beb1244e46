import assert from 'node:assert';
import { describe, expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { recoverStaticPods, replaceStaticPod } from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { supplyStoredFiles, writeFileSets } from '../../../kube/control-plane/stored-files.ts';
import { parseReport } from '../../../kube/host/report.ts';
import { filesDirectory, listFileSets } from '../../../kube/kubeadm/component-files.ts';
import { updateKubelet } from '../../../kube/kubelet/local-config.ts';
import { type Context, reveal, secret, sh, tasks } from '../../../lib/index.ts';
import {
  controlPlaneStateProbe,
  discardedFiles,
  reloadedPod,
  restoreFilesInUse,
  tidiedFiles,
} from '../../../roles/control-plane-config/pod-files.ts';
import { auditLogScript, checkAuditLogSpace } from '../../../roles/preflight/storage.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { answerByName } from '../../support/named-probes.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const files = { 'config.yaml': 'a: 1\n', token: secret('token-8f3a61') };
const vars = clusterSettings({ files: { scheduler: files } });
const set = listFileSets(vars.files)[0] ?? assert.fail('no files');
const old = filesDirectory('scheduler', { 'config.yaml': 'old' });
const manifests = '/etc/kubernetes/manifests';
const manifest = (directory: string, image = 'a'): string =>
  `metadata:\n  name: s\nspec:\n  image: ${image}\n  path: ${directory}\n`;

/** A node whose scheduler uses `set`. kubectl, curl, pgrep and sleep are stubs: a manifest with `broken` is unhealthy. */
async function createNode(stored = '') {
  const node = await sandboxHost();
  const { box } = node;
  const scheduler = `${manifests}/kube-scheduler.yaml`;
  await box.stub('kubectl', `echo '{"data":{"ClusterConfiguration":"${stored}"}}'`);
  await box.stub('kubeadm', '');
  await box.stub('sleep', '');
  await box.stub('curl', `! grep -q broken ${scheduler}`);
  await box.stub('pgrep', `! grep -q 'interim\\|broken' ${scheduler} && cksum <${scheduler} | cut -d ' ' -f 1`);
  await node.run((context) => writeFileSets(context, [set]));
  await box.put(`${manifests}/kube-apiserver.yaml`, '');
  await box.put(scheduler, manifest(set.directory));
  await node.shell(sh`touch -d '1 minute ago' ${set.directory}/*`);
  const readState = async ({ read }: Context) =>
    (await read(controlPlaneStateProbe(['kube-scheduler'], '', { address: '127.0.0.1', port: 1 }, {}))) ??
    assert.fail('no state');
  return { ...node, scheduler, readState };
}

test('files are private, and a restored file calls for a restart until the pod has restarted', async () => {
  const { run, box, shell, readState } = await createNode();
  expect(await shell(sh`cd /etc/kubernetes/files/kube-scheduler && stat -c %a . *`)).toBe('700\n600\n600\n');
  let outdated: readonly string[] = [];
  const restore = () =>
    run(async (context) => {
      outdated = await restoreFilesInUse(context, vars, await readState(context));
    });
  expect([await restore(), outdated]).toEqual([[], []]);
  await box.put(`${set.directory}/token`, 'edited', 0o600);
  expect([await restore(), outdated]).toEqual([[`file ${set.directory}/token`], ['kube-scheduler']]);
  expect(await box.get(`${set.directory}/token`)).toBe(reveal(files.token));
  expect([await restore(), outdated]).toEqual([[], ['kube-scheduler']]);
  await run(({ ensure }) => ensure(reloadedPod('kube-scheduler', set, { address: '127.0.0.1', port: 1 })));
  expect([await restore(), outdated]).toEqual([[], []]);
});

test.each([
  ['nothing names', '', [`absent ${old}`]],
  ['kubeadm-config names', old, []],
])('an old directory that %s', async (_, stored, expected) => {
  const { run, box, readState } = await createNode();
  await box.put(`${old}/config.yaml`, 'old');
  await box.put('/etc/kubernetes/files/kube-notes.txt', "the operator's");
  expect(await run(async (context) => context.ensure(tidiedFiles(vars, await readState(context), stored)))).toEqual(
    expected,
  );
});

test('rejected files are removed only once the manifest no longer names them', async () => {
  const { run, box, scheduler } = await createNode();
  const discard = () => run(({ ensure }) => ensure(discardedFiles('kube-scheduler', set)));
  expect(await discard()).toEqual([]);
  await box.put(scheduler, manifest(old));
  await discard();
  expect(await box.get(`${set.directory}/token`)).toBeUndefined();
});

test('a pod that exits twice is rolled back at once, although the kubelet deletes its first log', async () => {
  const { box, scheduler } = await createNode();
  const logs = `${box.memory}/kube-system_kube-scheduler-1/kube-scheduler`;
  // Each wait of a second starts the pod once.
  await box.stub(
    'sleep',
    `[ "$1" = 1 ] || exit 0
n=$(cat $MEMORY/starts 2>/dev/null | wc -l); echo >>$MEMORY/starts; /bin/sleep 0.02
mkdir -p ${logs}; rm -f ${logs}/*; echo "t stderr F failure $n" >${logs}/$n.log`,
  );
  const script = replaceStaticPod('kube-scheduler', sh`:`);
  const text = script.text.replaceAll('/var/log/pods', box.memory);
  const { code, stderr } = await runOn('dash', { ...script, text }, box.environment, manifest('broken'));
  expect([code, stderr.toString().trim().split('\n').at(-1)]).toEqual([1, 'failure 1']);
  expect(await box.get(scheduler)).toBe(manifest(set.directory));
});

test.each([
  ['an unhealthy pod gets its previous manifest', manifest('broken'), manifest(old)],
  ['a healthy pod keeps its manifest', manifest(set.directory), manifest(set.directory)],
  ['an upgraded pod is never downgraded', manifest('broken', 'b'), manifest('broken', 'b')],
])('after a crash of the host, %s', async (_, current, expected) => {
  const { run, box, scheduler } = await createNode();
  await box.put(scheduler, current);
  await box.put('/etc/kubernetes/kube-scheduler.yaml.before', manifest(old));
  await run((context) => recoverStaticPods(context, vars));
  expect(await box.get(scheduler)).toBe(expected);
  expect(await run((context) => recoverStaticPods(context, vars))).toEqual([]);
});

describe('the files that kubeadm-config names', () => {
  test('are written from the vars if they match', async () => {
    const { run, shell } = await createNode(set.directory);
    await shell(sh`rm ${set.directory}/token`);
    expect(await run((context) => supplyStoredFiles(context, vars))).toEqual([`file ${set.directory}/token`]);
  });

  test('are copied from a node that has them, and never shown', async () => {
    const copy = `config.yaml ${Buffer.from('old').toString('base64')}\n`;
    const hosts = fakeHosts({
      hosts: inventory,
      state: {},
      answer: answerByName({ 'stored-config': old, 'file-contents': (name) => (name === 'mn03' ? copy : '') }),
    });
    const step = tasks('test', (context) => supplyStoredFiles(context, clusterSettings({ files: vars.files })));
    const { appliedChanges } = await hosts.run(step, 'mn02');
    expect(appliedChanges.at(-1)).toMatchObject({
      name: `file ${old}/config.yaml`,
      changes: [{ path: 'create file (secret)' }],
    });
  });

  test('are refused if no node has them', async () => {
    const { run } = await createNode(old);
    await expect(run((context) => supplyStoredFiles(context, vars))).rejects.toMatchObject({ code: 'Refused' });
  });
});

test("the kubelet's files are used, rolled back and removed", async () => {
  const { run, box, shell } = await sandboxHost();
  const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';
  await box.put('/var/lib/kubelet/config.yaml', 'maxPods: 110\n');
  await box.put(flagsFile, 'KUBELET_KUBEADM_ARGS="--v=1"\n');
  await box.stub('curl', `grep -q broken ${flagsFile} || echo ok`);
  await box.stub('journalctl', 'echo cannot parse');
  const use = (name: string) => {
    const contents = { [name]: name };
    const kubeletExtraArgs = { 'resolv-conf': `${filesDirectory('kubelet', contents)}/${name}` };
    return run((context) => updateKubelet(context, { kubelet: {}, kubeletExtraArgs, files: contents }));
  };
  const observe = () => shell(sh`cat ${flagsFile}; ls /etc/kubernetes/files`);
  await use('first');
  await use('second');
  const working = await observe();
  expect(working).toMatch(/--v=1 --resolv-conf=\S+\/second"\nkubelet-[0-9a-f]{12}\n$/);
  expect(await use('second')).toEqual([]);
  // The wait for the broken kubelet then ends after one attempt.
  Object.assign(box.environment.env ?? {}, { KONVERGE_PATIENCE: '0' });
  await expect(use('broken')).rejects.toMatchObject({
    message: expect.stringMatching(/^the kubelet did not become healthy after a change of --resolv-conf; rolled back/),
    details: { said: 'cannot parse' },
  });
  Object.assign(box.environment.env ?? {}, { KONVERGE_PATIENCE: '1' });
  expect(await observe()).toBe(working);
  await run((context) => updateKubelet(context, { kubelet: {}, kubeletExtraArgs: {} }));
  expect(await observe()).toBe('KUBELET_KUBEADM_ARGS="--v=1"\n');
});

describe('the space for the audit log', () => {
  const directory = '/var/log/missing/audit';
  const report = (freeMib: number, usedMib: number) =>
    parseReport(
      `audit-disk /dev/sda 10240000 1 ${freeMib * 1024} 50% /\naudit-file ${usedMib * 1024}\t${directory}/audit.log\n`,
    );
  test.each([
    [5000, 0, 0, 0],
    [1500, 0, 0, 1],
    [1000, 0, 1, 0],
    [1000, 500, 0, 1],
  ])('with %i MiB free and %i used', (free, used, problemCount, noteCount) => {
    const { problems, notes } = checkAuditLogSpace(report(free, used), { directory, mib: 1100 });
    expect([problems.length, notes.length]).toEqual([problemCount, noteCount]);
  });

  test('is that of the nearest existing directory', async () => {
    const { stdout } = await runOn('dash', auditLogScript(directory));
    const { problems } = checkAuditLogSpace(parseReport(stdout.toString()), { directory, mib: 2 ** 40 });
    expect(problems).toHaveLength(1);
  });
});
