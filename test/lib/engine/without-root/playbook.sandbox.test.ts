import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { sh } from '../../../../lib/index.ts';
import { startSshd } from '../../../support/sshd.ts';
import { machine } from '../../resources/machine.ts';

const root = resolve(import.meta.dirname, '../../../..');
const asAda = ['/usr/bin/setpriv', '--reuid', 'ada', '--regid', 'ada', '--init-groups'];

/** The user may be unable to read the checkout and Node where they are, so both are mounted in /srv. */
const prepare = sh`echo 'ada:*:4100:4100::/home/ada:/bin/sh' >>/etc/passwd; echo ada:x:4100: >>/etc/group
rm -rf /var/lib/konverge; chmod 755 /home /srv /run; mkdir -p /run/sshd /srv/konverge /srv/project/node_modules /home/ada/origin
mount --bind ${root} /srv/konverge; : >/srv/node; mount --bind ${process.execPath} /srv/node
cd /srv/project; mkdir -p group_vars site/css; echo '{}' >group_vars/all.yaml; echo a >site/css/a.css
echo '{ "type": "module" }' >package.json; cp ${join(import.meta.dirname, 'playbook.ts')} .
ln -s /srv/konverge /srv/konverge/node_modules/tsx node_modules/
cd /home/ada; mkdir real; ln -s real link
cd origin; git init -q; echo a >a; git add a; git -c user.name=test -c user.email=test@example.com commit -qm a
chown -hR ada:ada /home/ada /srv/project`;

test.each([
  ['locally', '/home/ada/state/konverge'],
  ['over SSH', '/home/ada/.local/state/konverge'],
])('a playbook converges %s as an ordinary user, although it is killed once', async (mode, stateDir) => {
  const host = await machine();
  await host.sh(prepare);
  const wrap = host.environment.wrap ?? [];
  const sshd = mode === 'locally' ? undefined : await startSshd({ wrap });
  onTestFinished(() => sshd?.remove());
  if (sshd !== undefined) await host.put('/srv/project/id', readFileSync(sshd.key, 'utf8'), 0o600);
  const ssh = sshd?.target({ user: 'ada', identity: '/srv/project/id' }).ssh;
  const entry = { address: '127.0.0.1', become: { method: 'none' }, ...(ssh ? { ssh } : { local: true }) };
  await host.put(
    '/srv/project/hosts.ts',
    `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({ vars: groupVars('group_vars', z.object({})), hosts: { web: ${JSON.stringify(entry)} }, groups: {} });`,
  );
  await host.sh(sh`chown -hR ada /srv/project`);
  const start = (...flags: string[]) => {
    const env = [
      'env',
      '-C',
      '/srv/project',
      'HOME=/home/ada',
      'TARGET_HOME=/home/ada',
      'XDG_STATE_HOME=/home/ada/state',
      'KONVERGE_TYPE_CHECK=0',
    ];
    const [program = '', ...args] = [
      ...wrap,
      ...asAda,
      ...env,
      '/srv/node',
      '--import',
      'tsx',
      'playbook.ts',
      ...flags,
    ];
    const child = spawn(program, args, { env: { PATH: process.env['PATH'] }, stdio: ['ignore', 'pipe', 'pipe'] });
    onTestFinished(() => void child.kill('SIGKILL'));
    const result = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
    return { child, result: result.then(([stdout, stderr, [code]]) => ({ code, output: stdout + stderr })) };
  };

  const first = start();
  const isStarted = host.sh(
    sh`until [ -e /home/ada/started ] || [ ! -d /proc/${first.child.pid ?? 0} ]; do sleep 0.2; done`,
  );
  expect(await Promise.race([isStarted, first.result])).toBe('');
  first.child.kill('SIGKILL');
  expect(await first.result).toMatchObject({ code: null });
  await host.sh(sh`touch /home/ada/killed`);

  expect(await start().result).toMatchObject({ code: 0, output: expect.stringContaining('2 changes on 1 of 1 host') });
  expect(await start().result).toMatchObject({ code: 0, output: expect.stringContaining('Nothing to do') });
  expect(await host.sh(sh`cd /home/ada; cat ran real/app.conf site/css/a.css app/a`)).toBe('ran\nport = 80\na\na');
  expect(await host.sh(sh`stat -c %a ${stateDir}; ls ${stateDir}`)).toBe(
    '700\nchanges\nhandlers\nkonverge.lock\nkonverge.lock.command\nrecords',
  );
  expect(await host.sh(sh`ls -d /var/lib/konverge /run/konverge* 2>/dev/null || :`)).toBe('');
});
