import { z } from 'zod';
import { command, defineRole, fields, file, pkg, type Script, service, sh } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';
import { problemIf } from '../preflight/diagnostics.ts';
import { adminPaths, backendRestored } from './backend-state.ts';

const { seconds } = fields;

export const haproxySettings = z.strictObject({
  livenessPort: fields.port.default(8404).describe('port of /alive on 127.0.0.1, which keepalived checks'),
  maxConnections: z.int().min(100).default(10_000).describe('limit on concurrent connections'),
  connectTimeout: seconds.default(5).describe('seconds to wait for a connection to an API server'),
  idleTimeout: seconds.default(10_800).describe('in seconds; kubectl exec, logs and watches idle for long periods'),
  interval: seconds.default(5).describe('seconds between /readyz checks of each API server'),
  fall: z.int().min(1).default(2).describe('failed checks before an API server is marked down'),
  rise: z
    .int()
    .min(1)
    .default(1)
    .describe('successful checks before an API server gets traffic; one that is down is checked every second'),
});

export const haproxyVars = haproxySettings.extend({
  port: clusterShape.endpointPort.describe('port on which clients reach the API; must differ from the API server port'),
  backends: z
    .array(z.strictObject({ name: z.string(), address: fields.address, port: clusterShape.apiPort }))
    .min(1)
    .describe('all control-plane nodes; one that has not joined yet is marked down'),
});

/** Runs haproxy as a TCP load balancer in front of the ready API servers. */
export const haproxy = defineRole({
  name: 'haproxy',
  dir: import.meta.dirname,
  vars: haproxyVars,
  refuse: ({ port, livenessPort, backends }, host) => [
    ...backends.flatMap((backend) =>
      problemIf(backend.address === host.address && (backend.port === port || backend.port === livenessPort), {
        message: `haproxy cannot listen on port ${backend.port}: the API server on this host uses it`,
        fix: 'choose another port, such as 8443',
      }),
    ),
    ...problemIf(port === livenessPort, {
      message: `port and livenessPort are both ${port}`,
      fix: 'use two different ports',
    }),
  ],
  async run({ ensure, facts, template }, vars) {
    const configFile = file('/etc/haproxy/haproxy.cfg', {
      content: template('haproxy.cfg.ejs', { ...vars, adminSocket: adminPaths.socket }),
      validate: validateConfig,
      // An existing file may be the only record of another load balancer configuration.
      backup: true,
    });
    // In enforcing mode, SELinux lets haproxy connect to only a few port types, which do not include 6443.
    const selinuxRules = facts.selinux === 'enforcing' ? [connectAny] : [];
    await ensure(
      pkg('haproxy'),
      ...selinuxRules,
      configFile,
      service('haproxy.service', { enabled: true, running: true, reloadOn: [configFile] }),
      // Re-enable backends that an interrupted run left drained.
      ...vars.backends.map(({ name }) => backendRestored(name)),
    );
  },
});

/** `haproxy -c` exits 0 on warnings. This validation treats them as errors. */
const validateConfig = (candidate: string): Script => sh`
output=$(haproxy -c -f ${candidate} 2>&1) || { printf '%s\n' "$output" >&2; exit 1; }
case $output in *'[WARNING]'*) printf '%s\n' "$output" >&2; exit 1;; esac`;

/** Debian's SELinux policy does not confine haproxy and has no such boolean. */
const connectAny = command('SELinux boolean haproxy_connect_any', {
  changes: [{ path: 'value', from: 'off', to: 'on' }],
  unless: sh`[ ! -e /sys/fs/selinux/booleans/haproxy_connect_any ] || getsebool haproxy_connect_any | grep -q ' on$'`,
  run: sh`setsebool -P haproxy_connect_any on`,
});

export {
  /** @deprecated Internal. */ returnToService as backInService,
  /** @deprecated Internal. */ takeOutOfService as outOfService,
} from './out-of-service.ts';
