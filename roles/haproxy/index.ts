import { z } from 'zod';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { adminPaths, restoreBackends } from '../../kube/endpoint/backend-state.ts';
import { checkLivenessPort, haproxyConfig, selinuxRules, validateConfig } from '../../kube/endpoint/haproxy.ts';
import { clusterShape, defaultApiPort, defaultControlPlaneGroup } from '../../kube/kubeadm/settings.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { defineRole, fields, file, type HostView, pkg, service } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';

const { seconds } = fields;

export const haproxySettings = z.strictObject({
  livenessPort: fields.port.default(8404).describe('port of /alive on 127.0.0.1, which keepalived checks'),
  maxConnections: z.int().min(100).default(10_000).describe('limit on concurrent connections'),
  connectTimeout: seconds.default(5).describe('seconds to wait for a connection to an API server'),
  idleTimeout: seconds.default(10_800).describe('in seconds; kubectl exec, logs and watches idle for long periods'),
  interval: seconds.default(5).describe('seconds between /readyz checks of each API server behind a virtual IP'),
  nodeLocalInterval: seconds
    .optional()
    .describe('the same in node-local mode; default: 1 for every 100 nodes, and at most 5'),
  fall: z.int().min(1).default(2).describe('failed checks before an API server is marked down'),
  rise: z
    .int()
    .min(1)
    .default(1)
    .describe('successful checks before an API server gets traffic; one that is down is checked every second'),
});

export const haproxyVars = haproxySettings.omit({ nodeLocalInterval: true }).extend({
  port: clusterShape.endpointPort.describe('port on which clients reach the API'),
  address: fields.address
    .optional()
    .describe(
      'listen only on this virtual IP, so that an API server with --permit-port-sharing can have the same port',
    ),
  backends: z
    .array(z.strictObject({ name: z.string(), address: fields.address, port: clusterShape.apiPort }))
    .min(1)
    .describe('all control-plane nodes; one that has not joined yet is marked down'),
});

const haproxyInput = haproxyVars.extend({
  backends: haproxyVars.shape.backends
    .optional()
    .describe('all API servers; default: port 6443 of the hosts in the group controlPlane'),
});

type Backends = z.output<typeof haproxyVars>['backends'];

const defaultBackends = (inventory: readonly HostView[]): Backends =>
  listControlPlanes(inventory, defaultControlPlaneGroup).map(({ name, address }) => ({
    name,
    address,
    port: defaultApiPort,
  }));

const role = defineRole({
  name: 'haproxy',
  dir: import.meta.dirname,
  vars: haproxyInput,
  refuse: ({ port, address, livenessPort, backends }, host, inventory) => [
    ...problemIf(backends === undefined && defaultBackends(inventory).length === 0, {
      message: `haproxy has no backends, because no host is in the group ${defaultControlPlaneGroup}`,
      fix: 'add the group to the inventory, or set backends',
    }),
    ...(backends ?? defaultBackends(inventory)).flatMap((backend) =>
      problemIf(
        backend.address === host.address &&
          (backend.port === livenessPort || (backend.port === port && address === undefined)),
        {
          message: `haproxy cannot listen on port ${backend.port}: the API server on this host uses it`,
          fix: 'choose another port, such as 8443',
        },
      ),
    ),
    ...checkLivenessPort({ port, livenessPort }),
  ],
  async run(context, vars) {
    const { ensure, facts, template } = context;
    const backends = vars.backends ?? defaultBackends(context.inventory);
    // `transparent` lets haproxy listen on the virtual IP while another node holds it.
    const bind = vars.address === undefined ? `*:${vars.port}` : `${vars.address}:${vars.port} transparent`;
    const configFile = file(haproxyConfig, {
      content: template('haproxy.cfg.ejs', { ...vars, backends, bind, adminSocket: adminPaths.socket }),
      validate: validateConfig,
      // An existing file may be the only record of another load balancer configuration.
      backup: true,
    });
    await ensure(
      pkg('haproxy'),
      ...selinuxRules(facts),
      configFile,
      service('haproxy.service', { enabled: true, running: true, reloadOn: [configFile] }),
    );
    await restoreBackends(context, backends);
  },
});

/** Runs haproxy as a TCP load balancer in front of the ready API servers. */
export const haproxy = withDefaults(haproxyVars, role);

export {
  /** @deprecated Internal. */ returnToService as backInService,
  /** @deprecated Internal. */ takeOutOfService as outOfService,
} from '../../kube/control-plane/out-of-service.ts';
