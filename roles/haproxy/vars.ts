import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { clusterShape } from '../../lib/kubernetes/internal.ts';

const { port, seconds } = fields;

export const haproxySettings = z.strictObject({
  livenessPort: port.default(8404).describe('/alive on 127.0.0.1, for keepalived'),
  maxConnections: z.int().min(100).default(10_000).describe('at once, over all control planes'),
  connectTimeout: seconds.default(5),
  idleTimeout: seconds.default(10_800).describe('seconds: kubectl exec, logs and watches are quiet for long'),
  interval: seconds.default(5).describe('seconds between two checks of /readyz on a control plane'),
  fall: z.int().min(1).default(2),
  rise: z
    .int()
    .min(1)
    .default(1)
    .describe('good checks until an API server gets clients; one that is down is asked every second'),
});

export const haproxyVars = haproxySettings.extend({
  port: clusterShape.endpointPort.describe('where clients reach the API server; not its own 6443'),
  backends: z
    .array(z.strictObject({ name: z.string(), address: fields.address, port: clusterShape.apiPort }))
    .min(1)
    .describe('every control plane; one that has not joined yet is simply down'),
});
