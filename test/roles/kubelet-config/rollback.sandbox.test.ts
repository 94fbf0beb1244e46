import { assert, describe, expect, test, vi } from 'vitest';
import { flagsFile } from '../../../kube/kubelet/files.ts';
import { earlierCopies } from '../../../kube/migrations/kubelet-rollback.ts';
import { kubeletConfig as configFile } from '../../../kube/paths.ts';
import { file, type HostView, sh, tasks } from '../../../lib/index.ts';
import { rollbackDir } from '../../../lib/internal.ts';
import { touchStamp } from '../../../lib/resources/handlers/watch.ts';
import { kubeletConfig } from '../../../roles/kubelet-config/index.ts';
import { fakeSystemd } from '../../support/fake-systemctl.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { runOn } from '../../support/resource-harness.ts';
import { runRole } from '../../support/role-machine.ts';
import { sandbox, withoutWaits } from '../../support/sandbox.ts';

/** A node with a running kubelet. systemd and curl are stubs. */
async function createNode(name = 'web1') {
  const box = await sandbox();
  await fakeSystemd(box);
  await box.stub('curl', 'echo ok');
  await box.put(configFile, 'maxPods: 110\n');
  await box.put(flagsFile, `KUBELET_KUBEADM_ARGS="--hostname-override=${name}"\n`);
  await runOn('dash', sh`systemctl start kubelet.service`, box.environment);
  return box;
}

/** Changes a flag on six nodes, and counts those that have finished before a second one has started. */
async function countTrials(valueOf: (name: string) => string): Promise<number> {
  const names = [1, 2, 3, 4, 5, 6].map((i) => `web${i}`);
  const nodes = await Promise.all(names.map(createNode));
  const step = kubeletConfig.for(({ name }: HostView) => ({ kubeletExtraArgs: { 'provider-id': valueOf(name) } }));
  const events = await runLocalPlay(
    step,
    names.length,
    (name) => (nodes[names.indexOf(name)] ?? assert.fail()).environment,
  );
  expect(events.filter(({ type }) => type === 'host-failed')).toEqual([]);

  const steps = events.flatMap((event) => {
    if (event.type !== 'resource') return [];
    return event.id === flagsFile ? 'start' : event.id === 'the kubelet is healthy' ? 'end' : [];
  });
  expect(steps).toHaveLength(2 * names.length);
  return steps.findIndex((each, i) => each === 'start' && steps[i + 1] === 'start') / 2;
}

test('one node tries a value, although the flags of each have its name', async () => {
  expect(await countTrials(() => 'same')).toBe(1);
});

test('values that differ on every node are tried on three, and then the others change together', async () => {
  expect(await countTrials((name) => name)).toBe(3);
});

test('an unconfirmed change is checked even if the vars have no settings', async () => {
  const box = await createNode();
  const entries = `${rollbackDir('kubelet.service')}/entries`;
  await box.put(entries, '');
  await runRole(box, kubeletConfig({ step: 'node' }));
  expect(await box.get(entries)).toBeUndefined();
});

test("an earlier release's incomplete copy is removed, and not restored", async () => {
  const box = await createNode();
  await box.put(`${earlierCopies}/config.yaml`, 'maxPo');
  await runRole(box, kubeletConfig({ step: 'node' }));
  expect([await box.get(configFile), await box.get(`${earlierCopies}/config.yaml`)]).toEqual([
    'maxPods: 110\n',
    undefined,
  ]);
});

describe('after 0.19.0 was killed before it restarted the kubelet', () => {
  const step = (maxPods: number) => kubeletConfig({ step: 'node', kubelet: { maxPods } });

  async function interrupt() {
    const box = await createNode();
    await runRole(box, step(120));
    const previous = (await box.get(configFile)) ?? '';
    await box.put(`${earlierCopies}/config.yaml`, previous);
    await box.put(`${earlierCopies}/kubeadm-flags.env`, (await box.get(flagsFile)) ?? '');
    const content = previous.replace('120', '130');
    await runOn('dash', touchStamp(file(configFile, { content })) ?? assert.fail(), box.environment);
    await box.put(configFile, content);
    return { box, previous };
  }

  async function exitWithNewValue(box: Awaited<ReturnType<typeof createNode>>) {
    const systemctl = await runOn('dash', sh`cat "$(command -v systemctl)"`, box.environment);
    await box.stub(
      'systemctl',
      systemctl.stdout.toString().replace('[ -e "$MEMORY/dies" ]', `grep -q 130 ${configFile}`),
    );
  }

  test('a check and the run have only the restart, as the plan of 0.19.0 has', async () => {
    const { box } = await interrupt();
    expect((await runRole(box, step(130), true)).changed).toEqual(['service kubelet.service']);
    expect((await runRole(box, step(130))).changed).toEqual(['service kubelet.service']);
    expect(await box.get(`${earlierCopies}/config.yaml`)).toBeUndefined();
    expect(await box.get(`${rollbackDir('kubelet.service')}/entries`)).toBeUndefined();
  });

  test('reverted vars repair a kubelet that is down, and the run reports that', async () => {
    const { box, previous } = await interrupt();
    await runOn('dash', sh`systemctl stop kubelet.service`, box.environment);
    expect((await runRole(box, step(120))).changed).toEqual([`file ${configFile}`, 'service kubelet.service']);
    expect(await box.get(configFile)).toBe(previous);
  });

  test('a kubelet that is down returns to the copies, although another node tries the change', async () => {
    const [healthy, { box: down, previous }] = [await createNode(), await interrupt()];
    await exitWithNewValue(healthy);
    await runOn('dash', sh`systemctl stop kubelet.service`, down.environment);

    let hasTried = false;
    const inOrder = tasks('in-order', async ({ host, use, check }) => {
      if (check) return;
      if (host.name === 'web2') await vi.waitUntil(() => hasTried, { timeout: 60_000 });
      await use(step(130)).finally(() => (hasTried = true));
    });
    const events = await runLocalPlay(inOrder, 2, (name) => (name === 'web1' ? healthy : down).environment);

    expect(events.findLast((event) => event.type === 'host-failed')?.error.message).toBe(
      'not changed, because a change failed on web1; rolled back the changes of an interrupted run',
    );
    expect(await down.get(configFile)).toBe(previous);
    expect((await runOn('dash', sh`systemctl show -p ActiveState`, down.environment)).stdout.toString()).toBe(
      'ActiveState=active\n',
    );
  });

  test('a kubelet that runs with the new value, but is not healthy, restarts with the copies', async () => {
    const { box, previous } = await interrupt();
    const systemctl = (await runOn('dash', sh`cat "$(command -v systemctl)"`, box.environment)).stdout.toString();
    await box.stub('systemctl', systemctl.replace('started() {', `started() { cp ${configFile} /etc/loaded\n`));
    await runRole(box, step(130));
    await box.put(`${earlierCopies}/config.yaml`, previous);
    await box.put(`${earlierCopies}/kubeadm-flags.env`, (await box.get(flagsFile)) ?? '');
    await box.stub('curl', '! grep -q 130 /etc/loaded && echo ok');

    await expect(runRole(withoutWaits(box), step(130))).rejects.toThrow(/rolled back the changes of an interrupted/);
    expect(await box.get('/etc/loaded')).toBe(previous);
  });

  test('a restart that fails restores the copies', async () => {
    const { box, previous } = await interrupt();
    await exitWithNewValue(box);
    await expect(runRole(box, step(130))).rejects.toThrow(/rolled back/);
    expect(await box.get(configFile)).toBe(previous);
  });
});
