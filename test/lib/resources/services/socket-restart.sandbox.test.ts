import { expect, test } from 'vitest';
import { service, sh, tasks, unit, withRollback } from '../../../../lib/index.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import { machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

test('a socket restarts while its service is active, but only where a rollback can undo that', async () => {
  const box = await withSystemd({ '/etc/systemd/system/app.service': '[Service]\nExecStart=/bin/sleep infinity\n' });
  const host = await machine('dash', box);
  async function listenOn(path: string, isProtected = true) {
    const socket = unit('app.socket', { content: `[Socket]\nListenStream=${path}\n` });
    const restarted = service('app.socket', { running: true, restartOn: [socket] });
    const resources = isProtected ? withRollback(socket, restarted) : [socket, restarted];
    const step = tasks('app', ({ ensure }) => ensure(resources));
    const events = await runLocalPlay(step, 1, () => box.environment);
    return events.flatMap((event) => (event.type === 'host-failed' ? [event.error.message] : []));
  }

  expect(await listenOn('/run/old')).toEqual([]);
  await host.sh(sh`systemctl start app.service`);
  expect(await listenOn('/run/new')).toEqual([]);
  expect(await host.sh(sh`ls /run/new; systemctl is-active app.socket app.service`)).toBe('/run/new\nactive\nactive');

  expect(await listenOn('/proc/none/socket')).toEqual([expect.stringContaining('failed to restart; rolled back')]);
  expect(await host.sh(sh`systemctl is-active app.socket app.service`)).toBe('active\nactive');

  const invocation = sh`systemctl show -p InvocationID,ActiveState app.service`;
  const before = await host.sh(invocation);
  expect(await listenOn('/run/other', false)).toEqual(['app.socket failed to restart']);
  expect(await host.sh(invocation)).toBe(before);
});
