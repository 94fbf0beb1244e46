import { z } from 'zod';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { fields } from '../../lib/index.ts';

const { seconds } = fields;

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

const backends = z
  .array(z.strictObject({ name: backendName, address: fields.address, port: clusterShape.apiPort }))
  .min(1)
  .describe('all control-plane nodes; one that has not joined yet is marked down');

export const input = haproxySettings.omit({ nodeLocalInterval: true }).extend({
  /** The port on which clients reach the API. Default: 8443. */
  port: clusterShape.endpointPort.describe('port on which clients reach the API'),
  /** Listens only on this virtual IP. Default: on all addresses. */
  address: fields.address
    .optional()
    .describe(
      'listen only on this virtual IP, so that an API server with --permit-port-sharing can have the same port',
    ),
  /** Kubernetes API servers, checked at /readyz over TLS. Default: the group controlPlane. */
  backends: backends.optional().describe('all API servers; default: port 6443 of the hosts in the group controlPlane'),
  ...takeOverShape,
});

export const haproxyVars = input.extend({ backends });

export type Backends = z.output<typeof backends>;
