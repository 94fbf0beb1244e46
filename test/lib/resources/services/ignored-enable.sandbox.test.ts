import { expect, test } from 'vitest';
import { service, sh, tasks } from '../../../../lib/index.ts';
import { fakeFacts, host } from '../../../../lib/testing/hosts.ts';
import { realHosts } from '../../../../lib/testing/test-hosts.ts';
import { runOn, sessionOn } from '../../../support/resource-harness.ts';
import { withSystemd } from '../systemd.ts';

const body = '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n';
const units = '/usr/lib/systemd/system';

test('enabled: true gets a note for each unit of a package that systemd will not start at boot', async () => {
  const { environment } = await withSystemd({
    [`${units}/plain.service`]: body,
    [`${units}/empty.service`]: `${body}[Install]\n`,
    [`${units}/also.service`]: `${body}[Install]\nAlso=normal.service\n`,
    [`${units}/normal.service`]: `${body}[Install]\nWantedBy=multi-user.target\n`,
    [`${units}/pulled.service`]: body,
    [`${units}/multi-user.target.d/pull.conf`]: '[Unit]\nWants=pulled.service\n',
  });
  await runOn('dash', sh`systemd-run --unit=passing /bin/sleep infinity`, environment);
  const view = host('web1', '192.0.2.11');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn('dash', environment, 'web1'),
    facts: fakeFacts(view, 'debian'),
  }));
  const role = tasks('test', ({ ensure }) =>
    ensure(
      service('plain', { enabled: true, running: true }),
      ['empty', 'also', 'normal', 'pulled', 'passing'].map((name) => service(name, { enabled: true })),
    ),
  );
  expect((await hosts.run(role, 'web1')).notes).toEqual([
    expect.stringContaining('not start plain at boot, because it has no [Install] section'),
    expect.stringContaining('not start empty at boot'),
    expect.stringMatching(/not start also at boot.*Also=/),
    expect.stringContaining('not start passing at boot, because it is transient'),
  ]);
});
