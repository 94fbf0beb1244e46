import { z } from 'zod';
import { clusterShape, externalEtcdSchema } from '../../kube/kubeadm/settings.ts';

export const defaultSeconds = 300;
/** With the time of the checks themselves, a lasting fault is reported within a minute. */
export const defaultStandaloneSeconds = 20;

export const verifySettings = z.strictObject({
  seconds: z
    .int()
    .min(0)
    .default(defaultSeconds)
    .describe('seconds to wait for all checks to pass at the end of site and upgrade'),
  standaloneSeconds: z
    .int()
    .min(0)
    .optional()
    .describe(
      `the same for npx konverge verify; default: seconds if you set it, otherwise ${defaultStandaloneSeconds}`,
    ),
  stableSeconds: z
    .int()
    .min(0)
    .default(15)
    .describe('seconds that every kube-system container must have run without a restart'),
  dataPlane: z.boolean().default(true).describe('test pod traffic, a cluster IP and cluster DNS from every node'),
  certificateDays: z
    .int()
    .min(0)
    .default(30)
    .describe('recommend renewal if a certificate expires within this many days'),
});

export const verifyVars = verifySettings.extend({
  standalone: z.boolean().optional().describe('nothing is starting, so wait only for standaloneSeconds'),
  managedPodsOnly: z.boolean().optional().describe("other parties' pods that are not Ready are only notes"),
  skippedHosts: z
    .array(z.string())
    .optional()
    .describe('hosts that this run leaves out; a worker among them may be down or outdated'),
  version: clusterShape.version.describe('expected Kubernetes version'),
  endpoint: clusterShape.endpoint,
  endpointPort: clusterShape.endpointPort,
  endpointMode: clusterShape.endpointMode,
  vip: clusterShape.vip.describe('virtual IP that exactly one control-plane node must hold; not checked if unset'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  workerGroup: z.string().default('workers').describe('inventory group of the workers'),
  apiPort: clusterShape.apiPort,
  externalEtcd: externalEtcdSchema.optional().describe('how the API servers connect to an external etcd'),
  network: z
    .boolean()
    .default(true)
    .describe('whether konverge installs the network plugin; if false, Nodes need not be Ready'),
  dualStack: z.boolean().optional().describe('whether Nodes, pods and Services are tested with IPv6 too'),
  kubeProxy: z.boolean().optional().describe('false: no node may run kube-proxy'),
  etcdGroup: z.string().default('etcd').describe('inventory group of the external etcd members'),
});

export type VerifyVars = z.output<typeof verifyVars>;

/** Returns how long the checks may take to pass. */
export const getWaitSeconds = (
  { seconds, standaloneSeconds = defaultStandaloneSeconds }: z.output<typeof verifySettings>,
  standalone = false,
): number => (standalone ? standaloneSeconds : seconds);
