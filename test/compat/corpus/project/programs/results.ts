// Programs whose result depends on processes: those of a user, those that konverge leaves, and a playbook's own.

import { type ChildProcess, spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import * as k from 'konverge';
import { sh } from 'konverge';
import { ensures, type Programs, served } from '../program.ts';

/** Runs of different releases share this machine's processes, so each has its own uid. */
const uid = (): number => 100_000 + Number.parseInt(hash('sha256', `${process.env['NAMESPACE']}`).slice(0, 5), 16);

const services = new Map<number, ChildProcess>();

/** Starts a process of the user, as a stub of a service. Returns the resource that stops it. */
function startService(): k.AnyResource {
  const service = services.get(uid()) ?? spawn('sleep', ['600'], { uid: uid(), stdio: 'ignore' });
  services.set(uid(), service);
  return k.locally('stop the service', () => service.kill() && once(service, 'exit'));
}

const account = () => [
  k.command('add oldapp', { unless: sh`id oldapp`, run: sh`useradd -r -l -N -M -u ${uid()} oldapp` }),
  k.directory('/srv/home/oldapp', { owner: 'oldapp' }),
];
const removal = () => k.userAbsent('oldapp', { removeHome: true });

const compiledPlaybook = `import { main, play, playbook, tasks } from 'konverge';
const web = playbook('web', ({ all }) => [play('Deploy', all, [tasks('shop', async () => {})])]);
await main(import.meta, web);
console.log('finished with', process.exitCode);
`;

const inventory = `import { defineInventory, groupVars, z } from 'konverge';
const hosts = { here: { address: '127.0.0.1', local: true } };
export const inventory = defineInventory({ vars: groupVars('/srv/group_vars', z.object({})), hosts, groups: {} });
`;

export const results: Programs = {
  'userAbsent: a plan that first stops the service of the user': {
    since: 'f414ecc6',
    previous: { after: ensures(account), flags: ['--check', '--out', '/run/plan.json'] },
    flags: ['--plan', '/run/plan.json'],
    role: ensures(() => [startService(), removal()]),
  },
  'userAbsent: a role that stops the service after a failure': {
    since: 'f414ecc6',
    async role({ ensure }) {
      const stop = startService();
      await ensure(account());
      await ensure(removal()).catch(() => ensure(stop, removal()));
      const forgetUid = sh`sed -i s/${uid()}/4400/ /etc/passwd; [ ! -e /srv/home/oldapp ] || chown 4400 /srv/home/oldapp`;
      await ensure(stop, k.output('give the user the same uid in each run', { run: forgetUid, parse: String }));
      await ensure(k.file('/srv/finished', { content: '' }));
    },
  },
  'archive and mountAbsent: fill a volume, and unmount it': {
    since: 'f414ecc6',
    role: ensures(() => [
      k.mount('/srv/volume', { source: 'tmpfs', type: 'tmpfs' }),
      k.archive('/srv/volume/bin', {
        ...served('tool.tar.gz'),
        name: 'tool',
        members: { 'tool-1.0/bin/tool': 'tool' },
      }),
      k.mountAbsent('/srv/volume'),
    ]),
  },
  'main: a compiled playbook with a statement after it': {
    since: 'f414ecc6',
    files: {
      '/srv/shop/package.json': '{ "type": "module" }\n',
      '/srv/shop/hosts.ts': inventory,
      '/srv/shop/dist/deploy.js': compiledPlaybook,
    },
    role: ensures(() =>
      k.command('list the tasks', {
        unless: sh`[ -e /srv/result ]`,
        run: sh`cd /srv/shop && ln -s ${process.cwd()}/node_modules . || exit
${process.execPath} --import tsx dist/deploy.js --list-tasks >/run/output && grep -oE 'shop$|finished.*' /run/output >/srv/result`,
      }),
    ),
  },
};
