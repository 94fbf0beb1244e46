// The real nginx, haproxy and Apache under a real systemd, with a network of their own. The units start and reload each
// daemon as Debian's do.

import { type Ensurable, file, service, sh, tasks } from '../../../../lib/index.ts';
import { fakeFacts, host } from '../../../../lib/testing/hosts.ts';
import { realHosts } from '../../../../lib/testing/test-hosts.ts';
import { type Shell, sessionOn } from '../../../support/resource-harness.ts';
import { type Machine, machine } from '../machine.ts';
import { withSystemd } from '../systemd.ts';

export const configPath = '/etc/web.conf';
/** Another program listens on it. It accepts connections, and never answers. */
export const takenPort = 81;

export interface Daemon {
  readonly unit: string;
  /** Port 80 answers with the version in the header `version`, and passes /slow on to `takenPort`. */
  readonly config: (version: string, secondPort?: number) => string;
}

const nginx = `/usr/sbin/nginx -c ${configPath}`;
const apache = `/usr/sbin/apache2 -f ${configPath}`;
const apacheModules = (mpm: string): string =>
  [`mpm_${mpm}`, 'authz_core', 'headers', 'proxy', 'proxy_http']
    .map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`)
    .join('\n');

export const apacheWith = (mpm: string): Daemon => ({
  unit: `Type=forking\nExecStart=${apache} -k start\nExecReload=${apache} -k graceful\nRestart=on-abort`,
  config: (version, secondPort = 82) => `${apacheModules(mpm)}
ServerName localhost
DefaultRuntimeDir /run
PidFile /run/web.pid
ErrorLog /run/error.log
User nobody
Group nogroup
Listen 127.0.0.1:80
Listen 127.0.0.1:${secondPort}
Header always set version ${version}
ProxyPass /slow http://127.0.0.1:${takenPort}/ timeout=600
`,
});

export const daemons = {
  nginx: {
    unit: `Type=forking\nPIDFile=/run/web.pid\nExecStart=${nginx}\nExecReload=${nginx} -s reload`,
    config: (version, secondPort = 82) => `pid /run/web.pid;
error_log /run/error.log;
worker_processes 2;
events {}
http {
  access_log off;
  server {
    listen 127.0.0.1:80;
    listen 127.0.0.1:${secondPort};
    location / { add_header version ${version}; return 200; }
    location /slow { proxy_pass http://127.0.0.1:${takenPort}; proxy_read_timeout 600; }
  }
}
`,
  },
  haproxy: {
    unit: `Type=notify
ExecStart=/usr/sbin/haproxy -Ws -f ${configPath} -S /run/master.sock
ExecReload=/usr/sbin/haproxy -c -q -f ${configPath}
ExecReload=/bin/kill -USR2 $MAINPID
Restart=always`,
    config: (version, secondPort = 82) => `global
  maxconn 200
defaults
  mode http
  timeout connect 5s
  timeout client 600s
  timeout server 600s
listen web
  bind 127.0.0.1:80
  bind 127.0.0.1:${secondPort}
  http-request return status 200 hdr version ${version} unless { path /slow }
  server slow 127.0.0.1:${takenPort}
`,
  },
  Apache: apacheWith('event'),
} satisfies Record<string, Daemon>;

const otherProgram = `[Service]
ExecStartPre=/bin/ip link set lo up
ExecStart=/usr/bin/socat -u TCP4-LISTEN:${takenPort},bind=127.0.0.1,fork OPEN:/dev/null`;

/** Returns a host on which roles run in the real engine, with these units. */
export async function systemdHost(units: Readonly<Record<string, string>>, shell: Shell = 'dash') {
  const files = Object.entries(units).map(([name, text]) => [
    `/usr/lib/systemd/system/${name.includes('.') ? name : `${name}.service`}`,
    text,
  ]);
  return engineOn(await machine(shell, await withSystemd(Object.fromEntries(files))), shell);
}

/** Starts the real journald on a host of `systemdHost`. It keeps its journal in the sandbox's /run. */
export async function startJournal(box: Machine): Promise<void> {
  const head = '[Unit]\nDefaultDependencies=no\n';
  const unit = '/usr/lib/systemd/system/systemd-journald';
  await box.put('/etc/machine-id', `${'a'.repeat(32)}\n`);
  await box.put('/run/systemd/journald.conf.d/test.conf', '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\n');
  await box.put(`${unit}.socket`, `${head}[Socket]\nListenDatagram=/run/systemd/journal/socket\nPassCredentials=yes\n`);
  await box.put(
    `${unit}.service`,
    `${head}[Service]\nType=notify\nExecStart=/usr/lib/systemd/systemd-journald\nStandardOutput=null\n`,
  );
  await box.sh(
    sh`systemctl daemon-reload && systemctl start systemd-journald.socket systemd-journald.service && systemctl log-target journal`,
  );
}

/** Lets roles run on the machine, with their final checks. */
export function engineOn(box: Machine, shell: Shell = 'dash') {
  const view = host('web1', '192.0.2.11');
  const session = sessionOn(shell, box.environment, 'web1');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session,
    facts: fakeFacts(view, 'debian'),
  }));

  const run = (...items: readonly Ensurable[]) =>
    hosts.run(
      tasks('test', ({ ensure }) => ensure(items)),
      'web1',
    );
  /** Returns the ids of the faults with which the run fails. */
  const faults = (...items: readonly Ensurable[]): Promise<readonly string[]> =>
    run(...items).then(
      () => [],
      (error: Error) => error.message.match(/(?<=\[)[a-z-]+(?=\]$)/gm) ?? Promise.reject(error),
    );
  return { ...box, hosts, session, run, faults };
}

/** Starts the daemon as the unit `web`, with the version `v1`. */
export async function startDaemon(daemon: Daemon, shell?: Shell) {
  const web = await systemdHost({ web: `[Service]\nKillMode=mixed\n${daemon.unit}\n`, other: otherProgram }, shell);
  await web.put(configPath, daemon.config('v1'));
  await web.sh(sh`systemctl start other && systemctl start web`);

  const curl = sh`nsenter -t 1 -n curl -s --noproxy '*'`;
  const countWaiting = async () => Number(await web.sh(sh`nsenter -t 1 -n ss -Htn sport = :${takenPort} | wc -l`));
  return {
    ...web,
    countWaiting,
    /** The version that a new request gets, or nothing if the daemon is down. */
    version: () => web.sh(sh`${curl} -m 20 -o /dev/null -D - 127.0.0.1 | sed -n 's/^version: //p'`),
    /** Starts a request that keeps one of the current workers alive. */
    async holdConnection() {
      const before = await countWaiting();
      await web.sh(sh`systemd-run --quiet curl -s 127.0.0.1/slow`);
      while ((await countWaiting()) === before);
    },
  };
}

export function deployment(content: string, options: Parameters<typeof service>[1] = { running: true }) {
  const config = file(configPath, { content });
  return [config, service('web', { ...options, reloadOn: [config] })] as const;
}
