import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { controlPlaneStopped } from '../../../kube/control-plane/stop.ts';
import { localWriter, noPriorChanges, runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

test.each(shells)('stops etcd.service if it is active or restarting, in %s', async (shell) => {
  for (const [state, calls] of [
    ['active', 'stop etcd.service\n'],
    ['activating', 'stop etcd.service\n'],
    // The unit does not exist, so `systemctl stop` would fail.
    ['inactive', ''],
  ]) {
    const root = await createFileTree({
      'etc/kubernetes/manifests/kube-scheduler.yaml': 'x',
      state: `${state}`,
      calls: '',
    });
    const systemctl = `case $1 in
  is-active) cat ${root}/state; exit 3 ;;
  stop) [ "$(cat ${root}/state)" != inactive ] || exit 5; echo "$*" >>${root}/calls; echo inactive >${root}/state ;;
esac`;
    const path = [await stubCommands({ systemctl })];
    const resource = controlPlaneStopped({ external: true });
    const { probe } = resource;
    const readState = async () => probe.parse((await runOn(shell, rebaseScript(root, probe.script), { path })).stdout);
    const before = await readState();
    expect(before).toEqual({ satisfied: false });
    const writer = localWriter(shell, { path });
    const host = { ...writer, run: (script: typeof probe.script) => writer.run(rebaseScript(root, script)) };
    await resource.apply(host, before, noPriorChanges);
    expect([state, await readFile(join(root, 'calls'), 'utf8'), await readState()]).toEqual([
      state,
      calls,
      { satisfied: true },
    ]);
  }
});
