import { join } from 'node:path';
import { z } from 'zod';
import { host } from '../../../entries/testing.ts';
import { type Context, defineRole, type Script } from '../../../lib/index.ts';
import { fakeFacts } from '../../../lib/testing/hosts.ts';
import { realHosts } from '../../../lib/testing/test-hosts.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { runOn, sessionOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

/** A sandbox with the real kubeadm and kubectl. systemctl and pgrep are stubs, which log to /etc/calls. */
export async function kubeadmNode(version: string, group = 'controlPlane') {
  const box = await sandbox();
  const programs = join((await installClusterPrograms()).kubernetes, '..', version);
  const stubs = {
    systemctl: '[ "$1" = try-restart ] && echo "$*" >>/etc/calls',
    pgrep: 'exit 1',
    // kubeadm replaces a loopback address with that of the default route, which a test machine may lack.
    kubeadm: `for word; do case $word in */config) sed -i 's/advertiseAddress: .*/advertiseAddress: 192.0.2.1/' "$word" ;; esac; done
${programs}/kubeadm "$@" || exit
case $* in *--kubeconfig-dir*) sed -i s/192.0.2.1:/127.0.0.1:/ "$word"/*.conf ;; esac`,
  };
  for (const [name, text] of Object.entries(stubs)) await box.put(`/etc/stubs/${name}`, `#!/bin/sh\n${text}\n`, 0o755);
  const environment = { ...box.environment, path: ['/etc/stubs', programs], env: { HOME: '/etc/home', GOGC: '400' } };
  const hosts = realHosts([host('cp1', '127.0.0.1', group)], async (view) => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', environment, 'cp1'),
    facts: fakeFacts(view, 'debian'),
  }));
  return {
    box,
    async shell(this: void, script: Script) {
      const { code, stdout, stderr } = await runOn('dash', script, environment);
      if (code !== 0) throw new Error(stderr.toString());
      return stdout.toString().trim();
    },
    async run(this: void, run: (context: Context) => Promise<void>, check = false) {
      const role = defineRole({ name: 'drift', vars: z.object({}), run });
      const { appliedChanges, notes } = await hosts.run(role({}), 'cp1', { check });
      const changes = appliedChanges
        .filter(({ name }) => !name.startsWith('record '))
        .map(({ name, changes: list }) => `${name}: ${list.map(({ path }) => path).join(', ')}`);
      return { changes, notes, details: JSON.stringify(appliedChanges.map((change) => change.changes)) };
    },
  };
}
