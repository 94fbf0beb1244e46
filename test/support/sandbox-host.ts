import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createProbeCache } from '../../lib/engine/prefetch/probe-cache.ts';
import { preparePlays } from '../../lib/engine/prepare.ts';
import { runPlays } from '../../lib/engine/schedule.ts';
import { play, type Step, tasks } from '../../lib/index.ts';
import { hostSet } from '../../lib/inventory/cluster.ts';
import type { RoleContext } from '../../lib/play/role.ts';
import { fakeFacts, host } from '../../lib/testing/hosts.ts';
import { createRecorder } from '../../lib/testing/recorder.ts';
import { realHosts } from '../../lib/testing/test-hosts.ts';
import { fakeSystemd } from './fake-systemctl.ts';
import { runOn, sessionOn } from './resource-harness.ts';
import { type SandboxOptions, sandbox } from './sandbox.ts';

type Body = (context: RoleContext) => Promise<unknown>;

/** A sandbox with the systemctl stub and one running unit, on which roles run in the real engine. */
export async function sandboxHost(options?: SandboxOptions) {
  const box = await sandbox(options);
  await fakeSystemd(box);
  const started = new Date(Date.now() - 5000).toISOString().replace('T', ' ');
  await writeFile(
    join(box.memory, 'unit'),
    `LoadState=loaded\nActiveState=active\nUnitFileState=enabled\nInvocationID=first\nExecMainStartTimestamp=${started}\n`,
  );
  const view = host('web1', '192.0.2.11');
  const open = async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', box.environment, 'web1'),
    facts: fakeFacts(view, 'debian'),
  });
  const hosts = realHosts([view], open);
  const toStep = (body: Body | Step): Step => (typeof body === 'function' ? tasks('test', body) : body);
  const log = (name: string) => readFile(join(box.memory, name), 'utf8').catch(() => '');
  return {
    box,
    hosts,
    log,
    /** Runs a role and returns the titles of its changes. */
    run: async (body: Body | Step, check = false) => {
      const { appliedChanges } = await hosts.run(toStep(body), 'web1', { check });
      return appliedChanges.map(({ name }) => name);
    },
    /** Runs the roles as one play, and returns the titles of their changes. */
    async play(steps: readonly Step[]) {
      const recorder = createRecorder();
      const errors: unknown[] = [];
      const run = {
        check: false,
        inventory: [view],
        failedHosts: new Set(),
        pool: { open, sessions: () => [], close: async () => {} },
        probeCache: createProbeCache(),
        history: new Map(),
        forks: 1,
        abandoned: new AbortController().signal,
        emit: (event) => recorder.record(event),
        fail: (_host, _play, error) => void errors.push(error),
        throwIfInterrupted() {},
        skip() {},
      };
      await runPlays(run, await preparePlays([play('test', hostSet([view]), steps)], [view]));
      for (const error of errors) throw error;
      return recorder.result.appliedChanges.map(({ name }) => name);
    },
    /** Returns the restarts and reloads so far. */
    actions: async () => (await log('log')).match(/^(?:restart|reload)\b/gm) ?? [],
    shell: async (script: Parameters<typeof runOn>[1]) =>
      (await runOn('dash', script, box.environment)).stdout.toString(),
  };
}
