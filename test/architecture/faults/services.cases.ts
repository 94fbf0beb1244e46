import { command, compose, cronJob, file, service, sh, timer, unit } from '../../../lib/index.ts';
import { composeFile, service as container, dir } from '../../lib/resources/compose/project.ts';
import { podmanMachine } from '../../lib/resources/podman.ts';
import {
  daemons,
  deployment,
  engineOn,
  startDaemon,
  systemdHost,
  takenPort,
} from '../../lib/resources/services/daemons.ts';
import type { FaultCases } from './case.ts';

const body = '[Service]\nExecStart=/bin/sleep infinity\n';
const { nginx } = daemons;
const job = { schedule: '@daily', run: sh`true` };
const later = (run: ReturnType<typeof sh>) =>
  command('later', { unless: sh`[ -e /run/done ]`, run: sh`${run} && touch /run/done` });

/** `sleep` and `crond` are stubs. */
async function createHost(units: Readonly<Record<string, string>> = {}, setUp = sh`:`) {
  const host = await systemdHost(units);
  for (const program of ['sleep', 'crond']) await host.stub(program, ':');
  await host.sh(setUp);
  return host;
}

async function createProject(...rows: string[]) {
  const host = engineOn(await podmanMachine());
  await host.stub('sleep', ':');
  await host.put(`${dir}/compose.yaml`, composeFile(container('web', ...rows)));
  return { host, shop: compose('shop', { dir, engine: 'podman' }) };
}

export const cases: FaultCases = {
  'service-reload-rejected': async () => (await startDaemon(nginx)).run(deployment(nginx.config('v2', takenPort))),
  async 'service-without-workers'() {
    const host = await startDaemon(nginx);
    await host.sh(sh`echo 'working_directory /var/missing;' >>/etc/web.conf; systemctl restart web; sleep 1`);
    await host.run(service('web', { running: true }));
  },
  async 'service-crashed'() {
    const crash = later(sh`systemctl kill -s KILL app && until systemctl is-failed app; do :; done`);
    await (await createHost({ app: body })).run(service('app', { running: true }), crash);
  },
  async 'unit-not-restarted'() {
    const host = await createHost({ app: body }, sh`systemctl start app`);
    await host.run(unit('app.service', { dropIn: 'nice', content: '[Service]\nNice=1\n' }));
  },
  'unit-setting-ignored': async () => (await createHost()).run(unit('app.service', { content: `${body}Usr=nobody\n` })),
  'service-not-enabled': async () =>
    (await createHost()).run(unit('app.service', { content: body }), service('app', { enabled: true })),
  'unit-missing': async () => (await createHost()).run(unit('app.service', { dropIn: 'a', content: '[Service]\n' })),
  async 'service-started-by-other'() {
    const units = { app: body, 'app.socket': '[Socket]\nListenStream=/run/app\n' };
    const host = await createHost(units, sh`systemctl start app.socket`);
    await host.run(service('app', { enabled: false, running: false }));
  },
  async 'sshd-socket-differs'() {
    const host = await createHost(
      { ssh: body, 'ssh.socket': '[Socket]\nListenStream=22\n' },
      sh`systemctl start ssh.socket`,
    );
    await host.stub('sshd', 'echo listenaddress 0.0.0.0:2200');
    await host.run(service('ssh', { running: 'any' }));
  },
  'cron-job-not-running': async () => (await createHost()).run(cronJob('job', job)),
  async 'cron-jobs-replaced'() {
    const setUp = sh`systemctl start cron; mkdir -p /etc/cron.d; echo '@daily root other' >/etc/cron.d/job`;
    await (await createHost({ cron: body }, setUp)).run(cronJob('job', job));
  },
  async 'timer-overridden'() {
    const host = await createHost();
    await host.put('/etc/systemd/system/job.timer.d/override.conf', '[Timer]\nOnCalendar=\nOnCalendar=monthly\n');
    await host.run(timer('job', { onCalendar: 'yearly', run: sh`true` }));
  },
  async 'container-not-working'() {
    const { host, shop } = await createProject();
    await host.run(shop, later(sh`podman kill shop_web_1 && podman wait shop_web_1`));
  },
  async 'container-has-old-file'() {
    const { host, shop } = await createProject('volumes: [./web.conf:/a]');
    for (const content of ['1', '2']) await host.run(file(`${dir}/web.conf`, { content }), shop);
  },
};
