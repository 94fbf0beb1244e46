// Runs resources in the real engine, against a server of test/support/mysql-server.ts.

import { expect } from 'vitest';
import { type AnyResource, tasks } from '../../../lib/index.ts';
import { fakeFacts, host } from '../../../lib/testing/hosts.ts';
import { realHosts } from '../../../lib/testing/test-hosts.ts';
import { type RunEnvironment, type Shell, sessionOn } from '../../support/resource-harness.ts';

const view = host('db1', '192.0.2.11');

export function hostWith(environment: RunEnvironment, shell: Shell = 'dash') {
  const session = sessionOn(shell, environment, view.name);
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session,
    facts: fakeFacts(view, 'debian'),
  }));

  async function run(resources: readonly AnyResource[], check = false) {
    const step = tasks('demo', ({ ensure }) => ensure(resources));
    const { appliedChanges } = await hosts.run(step, view.name, { check });
    return appliedChanges.flatMap(({ changes }) => changes);
  }

  /** Expects that --check lists exactly what the run does, and that a second run changes nothing. Returns the changes. */
  async function converge(...resources: readonly AnyResource[]): Promise<readonly string[]> {
    const predicted = await run(resources, true);
    const changes = await run(resources);
    expect(predicted, 'what --check listed').toEqual(changes);
    expect(await run(resources), 'the second run').toEqual([]);
    return changes.map(({ path, from, to }) => {
      if (to === undefined) return path;
      return from === undefined ? `${path}: ${to}` : `${path} ${from} → ${to}`;
    });
  }

  return { session, hosts, run, converge };
}
