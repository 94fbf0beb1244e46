import { expect, test } from 'vitest';
import { kubeletHeartbeatProbe } from '../../../kube/api/nodes.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const probe = kubeletHeartbeatProbe('wn01', { address: '10.0.0.11', port: 6443 });

/** Runs the probe with stubs for kubectl and sleep. */
async function hasHeartbeat(shell: (typeof shells)[number], kubectl: string): Promise<boolean> {
  const dir = await stubCommands({ kubectl, sleep: `echo >>"\${0%/*}/slept"` });
  const { code, stdout } = await runOn(shell, probe.script, { path: [dir] });
  if (code !== 0) throw new Error(`exit ${code}`);
  return probe.parse(stdout);
}

test.each(shells)('kubeletHeartbeatProbe is true only if the Lease is renewed (%s)', async (shell) => {
  const renewed = `if [ -e "\${0%/*}/slept" ]; then echo '2026-01-01T10:00:10Z 40'; else echo '2026-01-01T10:00:00Z 40'; fi`;
  expect(await hasHeartbeat(shell, renewed)).toBe(true);
  expect(await hasHeartbeat(shell, "echo '2026-01-01T10:00:00Z 1'")).toBe(false);
  expect(await hasHeartbeat(shell, ':')).toBe(false);
  await expect(hasHeartbeat(shell, 'exit 1')).rejects.toThrow('exit 1');
});
