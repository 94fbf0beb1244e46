import { expect, test } from 'vitest';
import * as k from '../../../lib/index.ts';
import { selectStateDir } from '../../../lib/script/state-dir.ts';
import { fakeFacts, host } from '../../../lib/testing/hosts.ts';
import { realHosts } from '../../../lib/testing/test-hosts.ts';
import { machine } from '../../lib/resources/machine.ts';
import { sessionOn } from '../../support/resource-harness.ts';
import { fixture } from './fixtures.ts';
import { home, userResources } from './user-resources.ts';

const { sh } = k;

test('without root, only the handler that c7a1e1a1 left pending runs, and nothing is installed again', async () => {
  const box = await machine();
  await box.sh(sh`chmod 755 /home; mkdir -p ${home}/bin ${home}/.local/state; cd ${home}
cp -R ${fixture('c7a1e1a1/user-state')} .local/state/konverge
echo 'port = 80' >app.conf; echo 'tool 1' >bin/tool; chmod 644 app.conf; chmod 755 bin/tool; touch built ready
chown -R 4100:4100 .`);
  const select = `u=4100; ${selectStateDir}; echo "$KONVERGE_USER_STATE"`;
  const env = { HOME: home, KONVERGE_USER_STATE: await box.sh(sh`HOME=${home} sh -c ${select}`) };
  const wrap = [...(box.environment.wrap ?? []), '/usr/bin/setpriv', '--reuid=4100', '--regid=4100', '--clear-groups'];
  const view = host('web1', '192.0.2.11');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', { wrap, env }, 'web1'),
    facts: fakeFacts(view, 'debian'),
    unprivileged: { uid: '4100', name: 'ada' },
  }));

  const step = k.tasks('test', ({ ensure }) => ensure(userResources(k)));
  const { appliedChanges } = await hosts.run(step, 'web1');
  expect(appliedChanges.map(({ name }) => name)).toEqual(['onChange pending']);
  expect(await box.sh(sh`cat ${home}/log`)).toBe('pending');
});
