import { fakeFacts, host } from '../../../lib/testing/hosts.ts';
import { realHosts } from '../../../lib/testing/test-hosts.ts';
import type { Machine } from '../../lib/resources/machine.ts';
import { sessionOn } from '../../support/resource-harness.ts';
import { ensuring } from './case.ts';

/** Returns a function that runs resources on the machine, as runs of one playbook. */
export function runOn({ environment }: Machine) {
  const view = host('web1', '192.0.2.11');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', environment, 'web1'),
    facts: fakeFacts(view, 'debian'),
  }));
  return (build: Parameters<typeof ensuring>[0]) => hosts.run(ensuring(build), 'web1', { playbook: 'site' });
}
