import { z } from 'zod';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { checkLivenessPort } from '../../kube/endpoint/haproxy.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { clusterShape, defaultApiPort, defaultControlPlaneGroup } from '../../kube/kubeadm/settings.ts';
import { type Diagnostic, fields, type HostView } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';

const { seconds } = fields;

/** The section `haproxy` of a cluster's vars. */
export const haproxySettings = z.strictObject({
  /** The port of /alive and /stats on 127.0.0.1. Default: 8404. */
  livenessPort: fields.port.default(8404).describe('port of /alive on 127.0.0.1, which keepalived checks'),
  maxConnections: z.int().min(100).default(10_000).describe('limit on concurrent connections'),
  /** In seconds. Default: 5. */
  connectTimeout: seconds.default(5).describe('seconds to wait for a connection to an API server'),
  /** In seconds. Default: three hours. */
  idleTimeout: seconds.default(10_800).describe('in seconds; kubectl exec, logs and watches idle for long periods'),
  /** Seconds between health checks. Default: 5. */
  interval: seconds.default(5).describe('seconds between /readyz checks of each API server behind a virtual IP'),
  nodeLocalInterval: seconds
    .optional()
    .describe('the same in node-local mode; default: 1 for every 100 nodes, and at most 5'),
  /** Failed checks before an API server is marked down. Default: 2. */
  fall: z.int().min(1).default(2).describe('failed checks before an API server is marked down'),
  /** Passed checks before an API server gets traffic. Default: 1. */
  rise: z
    .int()
    .min(1)
    .default(1)
    .describe('successful checks before an API server gets traffic; one that is down is checked every second'),
});

const backendName = fields.pattern(/^[\w.:-]+$/, 'may contain only letters, digits and . : _ -', 'cp1');

const backendList = z
  .array(z.strictObject({ name: backendName, address: fields.address, port: clusterShape.apiPort }))
  .min(1)
  .describe('all control-plane nodes; one that has not joined yet is marked down');

export const haproxyVars = haproxySettings.omit({ nodeLocalInterval: true }).extend({
  /** The port on which clients reach the API. Default: 8443. */
  port: clusterShape.endpointPort.describe('port on which clients reach the API'),
  /** Listens only on this virtual IP. Default: on all addresses. */
  address: fields.address
    .optional()
    .describe(
      'listen only on this virtual IP, so that an API server with --permit-port-sharing can have the same port',
    ),
  /** Kubernetes API servers, checked at /readyz over TLS. Default: the group controlPlane. */
  backends: backendList
    .optional()
    .describe('all API servers; default: port 6443 of the hosts in the group controlPlane'),
  ...takeOverShape,
});

type HaproxyVars = z.output<typeof haproxyVars>;
type Backends = z.output<typeof backendList>;

export const defaultBackends = (inventory: readonly HostView[]): Backends =>
  listControlPlanes(inventory, defaultControlPlaneGroup).map(({ name, address }) => ({
    name,
    address,
    port: defaultApiPort,
  }));

/** Rejects a load balancer without backends, and ports that the host cannot give it. */
export function checkVars(vars: HaproxyVars, host: HostView, inventory: readonly HostView[]): readonly Diagnostic[] {
  const { port, address, livenessPort, backends = defaultBackends(inventory) } = vars;
  // On a virtual IP, haproxy shares its port with the API server.
  const exclusivePorts = address === undefined ? [port, livenessPort] : [livenessPort];

  return [
    ...problemIf(backends.length === 0, {
      message: `haproxy has no backends, because no host is in the group ${defaultControlPlaneGroup}`,
      fix: 'add the group to the inventory, or set backends',
    }),
    ...backends.flatMap((backend) =>
      problemIf(backend.address === host.address && exclusivePorts.includes(backend.port), {
        message: `haproxy cannot listen on port ${backend.port}: the API server on this host uses it`,
        fix: 'choose another port, such as 8443',
      }),
    ),
    ...checkLivenessPort({ port, livenessPort }),
  ];
}
