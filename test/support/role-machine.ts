import type { Change, Step } from '../../lib/index.ts';
import { sh } from '../../lib/script/sh.ts';
import { fakeFacts, host, type Plan, realHosts } from '../../lib/testing/index.ts';
import { fakeSystemd } from './fake-systemctl.ts';
import { converge, runOn, sessionOn } from './resource-harness.ts';
import { type Sandbox, sandbox } from './sandbox.ts';

/** A machine of this test's own where release files can be installed; systemd is a stand-in. */
export async function createRoleMachine(): Promise<Sandbox> {
  const made = await sandbox({ layers: ['/usr/local', '/opt', '/var/cache'] });
  await fakeSystemd(made);
  // What this machine has of Debian's, the other one has not.
  const bare = sh`cd /var/lib/dpkg && awk 'BEGIN { RS = ""; ORS = "\n\n" } !/^Package: (containerd|docker|runc|etcd)/' status >status.new && cp status.new status`;
  await runOn('dash', bare, made.environment);
  return made;
}

const here = host('here', '192.0.2.11');

/** Really runs the role on a machine. `kind id` of what had to be changed; [] = all was as wished. */
export async function applyRole(
  { environment: surroundings }: Pick<Sandbox, 'environment'>,
  step: Step,
): Promise<readonly string[]> {
  const session = sessionOn('dash', surroundings, here.name);
  const self = { ...here, ssh: {}, become: { method: 'none' as const }, local: false };
  const { appliedChanges: deeds } = await realHosts([here], async () => ({
    host: self,
    session,
    facts: fakeFacts(here),
  })).run(step, here.name);
  return deeds.filter(({ status }) => status === 'changed').map(({ name }) => name);
}

/** Really writes the files of a plan, validation included. */
export async function writeFiles(plan: Plan, { environment: surroundings }: Sandbox): Promise<readonly Change[]> {
  const changes: Change[] = [];
  for (const each of plan.resources.filter(({ kind }) => kind === 'file')) {
    changes.push(...(await converge('dash', each, surroundings)));
  }
  return changes;
}
