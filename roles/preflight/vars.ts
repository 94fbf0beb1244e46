import { z } from 'zod';
import { legacyPreflightVars } from '../../lib/compat/ports.ts';
import { fields } from '../../lib/index.ts';
import { portSchema } from '../../lib/kubernetes/internal.ts';

const minimum = (cpus: number, memory: number, disk: number) =>
  z
    .strictObject({
      cpus: z.int().min(1).default(cpus),
      memory: z.int().min(1).default(memory).describe('MiB'),
      disk: z
        .int()
        .min(0)
        .default(disk)
        .describe('MiB free where images, containers and the data of etcd are kept; not asked of a node'),
    })
    .prefault({});

export const preflightSettings = z.strictObject({
  // kubeadm's own floors (NumCPU and Mem preflight checks); it has none for disk and for workers.
  minimum: minimum(2, 1700, 8192).describe('of a control plane'),
  workerMinimum: minimum(1, 900, 8192).describe('of any other host'),
  clockSkew: z.number().positive().default(5).describe('seconds that a clock may differ from the controller’s'),
});

export const preflightVars = preflightSettings.extend({
  controlPlane: z.boolean().default(false).describe('this host is a control plane'),
  node: z.boolean().default(true).describe('this host is a Node of the cluster; false: it only runs etcd'),
  ports: z.array(portSchema).default([]).describe('what the cluster will listen on here; nothing else may have it'),
  version: fields
    .version('1.29.6')
    .optional()
    .describe('of Kubernetes; a node that has another one is upgraded, not installed'),
  unknown: z
    .strictObject({ amd64: z.array(z.string()).default([]), arm64: z.array(z.string()).default([]) })
    .prefault({})
    .describe('releases that the host would need, and of which no file for that processor is known'),
  podSubnet: z.string().describe('CIDR; must not overlap with what the host routes'),
  serviceSubnet: z.string().describe('CIDR; the same'),
  vip: fields.address.optional().describe('must be free, or held by a host of the inventory'),
  vipInterface: z.string().optional().describe("where keepalived puts it; default: where the host's address is"),
  ...legacyPreflightVars,
});
