import { fakeFacts, host, type Plan, realHosts } from '../../entries/testing.ts';
import type { Change, HostView, Step } from '../../lib/index.ts';
import { lines, sh } from '../../lib/script/sh.ts';
import { fakeSystemd } from './fake-systemctl.ts';
import { forgetAutomaticMarks } from './package-sandbox.ts';
import { converge, runOn, sessionOn } from './resource-harness.ts';
import { type Sandbox, sandbox } from './sandbox.ts';

/** Creates a sandbox in which roles can install release files. systemd is a stub. */
export async function createRoleMachine(...moreLayers: readonly string[]): Promise<Sandbox> {
  // The role containerd would otherwise find the cgroups of a running lab, and move their processes.
  const box = await sandbox({
    layers: ['/usr/local', '/opt', '/var/cache', ...moreLayers],
    folders: ['/sys/fs/cgroup'],
  });
  await fakeSystemd(box);
  // Hide the test machine's own runtime packages, which the roles would reject as conflicts.
  const hidePackages = sh`cd /var/lib/dpkg && awk 'BEGIN { RS = ""; ORS = "\n\n" } !/^Package: (containerd|docker|runc|etcd)/' status >status.new && cp status.new status`;
  await runOn('dash', lines(hidePackages, forgetAutomaticMarks), box.environment);
  return box;
}

const defaultTarget: HostView = { ...host('here', '192.0.2.11'), groups: ['controlPlane'] };

/** Runs the role in the sandbox. Returns its notes, and the `kind id` of each resource that it changes or would change. */
export async function runRole(
  { environment }: Pick<Sandbox, 'environment'>,
  step: Step,
  check = false,
  target = defaultTarget,
  family: 'debian' | 'rhel' = 'debian',
) {
  const session = sessionOn('dash', environment, target.name);
  const self = { ...target, ssh: {}, become: { method: 'none' as const }, local: false };
  const { appliedChanges, notes } = await realHosts([target], async () => ({
    host: self,
    session,
    facts: fakeFacts(target, family),
  })).run(step, target.name, { check });
  const changes = appliedChanges.filter(({ status }) => status === 'changed' || status === 'would-change');
  return { changed: changes.map(({ name }) => name), notes };
}

/** Runs the role in the sandbox and returns the `kind id` of each changed resource. */
export const applyRole = async (box: Pick<Sandbox, 'environment'>, step: Step): Promise<readonly string[]> =>
  (await runRole(box, step)).changed;

/** Writes the files of a plan in the sandbox, including their validation. */
export async function writeFiles(plan: Plan, { environment }: Sandbox): Promise<readonly Change[]> {
  const changes: Change[] = [];
  for (const resource of plan.resources.filter(({ kind }) => kind === 'file')) {
    changes.push(...(await converge('dash', resource, environment)));
  }
  return changes;
}
