import { expect, test } from 'vitest';
import { kubeletHeartbeatProbe } from '../../../lib/kubernetes/internal.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const probe = kubeletHeartbeatProbe('wn01', { address: '10.0.0.11', port: 6443 });

/** What is said of a Node whose lease kubectl shows in this way; how long is slept does not matter here. */
async function said(shell: (typeof shells)[number], kubectl: string): Promise<boolean> {
  const folder = await stubCommands({ kubectl, sleep: `echo >>"\${0%/*}/slept"` });
  const { code, stdout } = await runOn(shell, probe.script, { path: [folder] });
  if (code !== 0) throw new Error(`exit ${code}`);
  return probe.parse(stdout);
}

test.each(shells)('a kubelet reports when the lease of its Node is renewed, in %s', async (shell) => {
  const renewed = `if [ -e "\${0%/*}/slept" ]; then echo '2026-01-01T10:00:10Z 40'; else echo '2026-01-01T10:00:00Z 40'; fi`;
  expect(await said(shell, renewed)).toBe(true);
  expect(await said(shell, "echo '2026-01-01T10:00:00Z 40'")).toBe(false);
  expect(await said(shell, ':')).toBe(false);
  await expect(said(shell, 'exit 1')).rejects.toThrow('exit 1');
});
