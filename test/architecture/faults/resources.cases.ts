import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { fakeHosts, host, planRole } from '../../../entries/testing.ts';
import {
  type AnyResource,
  command,
  file,
  line,
  loginCheck,
  onChange,
  pkg,
  secret,
  service,
  sh,
  takeover,
  tasks,
  tree,
  user,
  withRollback,
} from '../../../lib/index.ts';
import { runWithCut, startServer } from '../../lib/engine/cut-connection.ts';
import { machine } from '../../lib/resources/machine.ts';
import { runLocalPlay } from '../../support/local-play.ts';
import { debRepository } from '../../support/package-fixtures.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { startSshd } from '../../support/sshd.ts';
import { ensuring, type FaultCases, writeFiles } from './case.ts';

const hosts = [host('web1', '192.0.2.11'), host('lb1', '192.0.2.30')];
const config = () => file('/etc/shop.conf', { content: '# Managed by konverge\n' });

const onHostWith = (files: Record<string, string>, build: () => readonly AnyResource[]) =>
  fakeHosts({ hosts, state: { files } }).run(ensuring(build), 'web1');

/** Installs `rival` with the real apt, which removes the installed package `victim`. */
async function installRival(victim: string, ...declared: readonly AnyResource[]) {
  const version = '1.0-1';
  const repository = await debRepository(await tempDir(), [
    { name: victim, version },
    { name: 'rival', version, head: [`Conflicts: ${victim}`] },
  ]);
  const box = await packageSandbox();
  await box.inside(sh`
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/* /etc/sudo.conf
printf 'Package: placeholder\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n' >/var/lib/dpkg/status
echo ${`deb [trusted=yes] file:${repository} ./`} >/etc/apt/sources.list
apt-get update && apt-get -y install ${victim}`);

  const step = ensuring(() => [...declared, pkg('rival')]);
  for (const event of await runLocalPlay(step, 1, () => box)) if (event.type === 'host-failed') throw event.error;
}

export const cases: FaultCases = {
  'secret-in-public-file': () => planRole(ensuring(() => [file('/etc/app.conf', { content: secret('hunter2-long') })])),
  'foreign-file': () => onHostWith({ '/etc/shop.conf': 'by hand' }, () => [takeover('shop', { of: [config()] })]),
  'tree-modes'(folder) {
    writeFiles(folder, { 'site/index.html': '' });
    for (const path of ['site/index.html', 'site']) chmodSync(join(folder, path), 0o777);
    return planRole(ensuring(() => [tree('/srv/site', { from: join(folder, 'site') })]));
  },
  'line-removes-other-keys': () =>
    onHostWith({ '/etc/db.conf': 'ssl = off\nssl_key_file = a\n' }, () => [
      line('/etc/db.conf', { line: 'ssl = on', match: /^ssl/ }),
    ]),

  async 'unless-program'() {
    const mark = command('mark', { run: sh`touch /etc/mark`, unless: sh`test -e /etc/mark || tets -e /` });
    await (await sandboxHost()).run(ensuring(() => [mark]));
  },
  async 'result-unknown'() {
    const work = command('work', { unless: sh`[ -e /run/runs ]`, run: sh`echo ran >>/run/runs; kill -9 0` });
    const { error } = await runWithCut(await startServer(), await machine(), ({ ensure }) => ensure(work), {
      transport: 'node-ssh',
      cut: () => false,
    });
    if (error !== undefined) throw error;
  },
  'handler-on-other-host'() {
    const watched = config();
    const step = tasks('release', async ({ ensure, on }) => {
      await ensure(watched);
      await (await on('lb1')).ensure(onChange('drain', { of: [watched], run: sh`drain` }));
    });
    return fakeHosts({ hosts, state: {} }).run(step, 'web1');
  },
  'check-before-handler'() {
    const watched = config();
    const sshd = service('ssh', { running: true, reloadOn: [watched] });
    const step = tasks('login', ({ ensure }) => ensure(withRollback(watched, loginCheck()), sshd));
    return fakeHosts({ hosts, state: {} }).run(step, 'web1');
  },

  async 'login-locked'() {
    const server = await machine();
    const sshd = await startSshd({ config: 'UsePAM no', wrap: server.environment.wrap });
    onTestFinished(() => sshd.remove());
    await server.sh(sh`useradd -m -p '*' ada; cp ${sshd.folder}/sshd_config /etc/ssh/sshd_config`);
    const login = {
      KONVERGE_LOGIN_USER: 'ada',
      KONVERGE_LOGIN_KEYS: 'SHA256:a',
      KONVERGE_LOGIN_CONNECTION: 'a 1 b 22',
    };
    await server.ensure(user('ada', { locked: true }), login);
  },

  'declared-package-removed': () => installRival('wall', pkg('wall')),
  'vital-package-removed': () => installRival('sudo'),
};
