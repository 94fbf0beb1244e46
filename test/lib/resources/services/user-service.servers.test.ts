import { expect, test } from 'vitest';
import { file, service, sh } from '../../../../lib/index.ts';
import { machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

/** A stub for user@.service, without PAM and logind. The instance that it starts is real. */
const userManager = `[Service]
Type=notify
User=%i
Delegate=yes
RuntimeDirectory=user/%i
Environment=XDG_RUNTIME_DIR=/run/user/%i
ExecStart=/usr/lib/systemd/systemd --user
`;

test("service starts, enables and restarts a unit of a user's systemd instance", async () => {
  const host = await machine('dash', await withSystemd({ '/usr/lib/systemd/system/user@.service': userManager }));
  await host.stub('loginctl', 'mkdir -p /var/lib/systemd/linger && : >"/var/lib/systemd/linger/$3"');
  const unitFile = file('/etc/systemd/user/agent.service', {
    content: '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=agent.target\n',
  });
  const agent = service('agent', { user: 'ada', enabled: true, running: true, restartOn: [unitFile] });
  await expect(host.ensure(agent)).rejects.toThrow('user ada does not exist');
  await host.sh(sh`echo ada:x:4100:4100::/run/ada:/bin/sh >>/etc/passwd; echo ada:x:4100: >>/etc/group
install -d -o ada /run/ada; rm -rf /etc/systemd/user/*`);
  await host.ensure(unitFile);
  expect(await host.ensure(agent)).toEqual(["enable lingering for ada, and set the unit's state"]);
  expect(await host.sh(sh`ls /run/ada/.config/systemd/user/agent.target.wants`)).toBe('agent.service');
  const first = await host.sh(sh`pgrep -u ada -x sleep`);
  expect(await host.ensure(agent)).toEqual([]);

  await host.sh(sh`echo '# manual' >>/etc/systemd/user/agent.service`);
  await host.ensure(unitFile);
  expect(await host.ensure(agent)).toEqual([`restart to load ${unitFile.id}`]);
  expect(await host.sh(sh`pgrep -u ada -x sleep`)).not.toBe(first);
  expect(await host.ensure(service('agent', { user: 'ada', enabled: false, running: false }))).toEqual([
    'disable',
    'stop',
  ]);
});

test("a timer in a new user's home starts, and its service follows a change", async () => {
  const host = await machine('dash', await withSystemd({ '/usr/lib/systemd/system/user@.service': userManager }));
  await host.stub('loginctl', 'mkdir -p /var/lib/systemd/linger && : >"/var/lib/systemd/linger/$3"');
  await host.sh(sh`echo ada:x:4100:4100::/run/ada:/bin/sh >>/etc/passwd; echo ada:x:4100: >>/etc/group
install -d -o ada /run/ada; rm -rf /etc/systemd/user/*`);
  const deploy = async (word: string) => {
    const files = Object.entries({
      service: `[Service]\nType=oneshot\nExecStart=/bin/echo ${word}\n`,
      timer: '[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target\n',
    }).map(([type, content]) => file(`/run/ada/.config/systemd/user/tick.${type}`, { content }));
    for (const each of files) await host.ensure(each);
    await host.ensure(service('tick.timer', { user: 'ada', enabled: true, running: true, restartOn: files }));
  };
  await deploy('first');
  await deploy('second');
  const asAda = sh`XDG_RUNTIME_DIR=/run/user/4100 /usr/bin/setpriv --reuid ada --regid ada --init-groups`;
  expect(await host.sh(sh`${asAda} systemctl --user show -p ExecStart tick.service`)).toContain('echo second');

  // Earlier releases created the parents for root.
  await host.sh(sh`${asAda} systemctl --user disable tick.timer; chown -R 0 /run/ada/.config`);
  await expect(deploy('third')).rejects.toThrow('/run/ada/.config does not belong to ada');
});
