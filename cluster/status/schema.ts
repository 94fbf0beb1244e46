import { z } from 'zod';

export const finding = z.strictObject({
  severity: z.enum(['error', 'warning', 'note']),
  area: z.enum([
    'host',
    'node',
    'api',
    'version',
    'etcd',
    'certificate',
    'vip',
    'clock',
    'pod',
    'backup',
    'work',
    'drift',
  ]),
  host: z.string().optional(),
  message: z.string(),
  mend: z.string().optional(),
});

const host = z.strictObject({
  name: z.string(),
  reached: z.boolean(),
  kubelet: z.string().optional().describe('version of the program on the host'),
  clockMs: z.number().optional().describe('how far its clock is off, milliseconds; absent = chrony says nothing'),
  endpointMs: z.number().optional().describe('how long the API took through its endpoint; absent = no answer'),
  certificate: z.strictObject({ path: z.string(), days: z.int() }).optional().describe('the first one to expire'),
});

const node = z.strictObject({
  name: z.string(),
  ready: z.boolean(),
  kubelet: z.string().describe('version that runs'),
  cordoned: z.boolean(),
  heldBy: z.array(z.string()).describe('for what konverge has cordoned it, who did it, and when'),
});

const apiServer = z.strictObject({
  host: z.string(),
  ready: z.boolean(),
  version: z.string().optional(),
  behind: z.record(z.string(), z.string()).describe('by haproxy of this host: each API server and its state'),
});

const member = z.strictObject({
  name: z.string(),
  healthy: z.boolean(),
  voter: z.boolean(),
  version: z.string().optional(),
  bytes: z.number().optional(),
  bytesInUse: z.number().optional(),
  lag: z.number().optional(),
});

/** What `playbooks/status.ts --json` prints. Fields are added, never taken away or given another meaning, while `schema` is 1. */
export const statusSchema = z.strictObject({
  schema: z.literal(1),
  cluster: z.string(),
  at: z.iso.datetime(),
  exitCode: z.int(),
  findings: z.array(finding).describe('worst first'),
  hosts: z.array(host),
  nodes: z.array(node).describe('[] when no API server answers'),
  apiServers: z.array(apiServer),
  images: z
    .record(z.string(), z.record(z.string(), z.string()))
    .describe('by control plane and component: what its static pods run'),
  etcd: z
    .strictObject({
      topology: z.enum(['stacked', 'external']),
      leader: z.string().optional(),
      members: z.array(member),
      alarms: z.array(z.string()),
    })
    .optional()
    .describe('absent = it could not be asked'),
  dataPlane: z
    .strictObject({ problems: z.array(z.string()), verified: z.array(z.string()), skipped: z.array(z.string()) })
    .optional()
    .describe('pod traffic, Services and DNS; absent = no API server answered'),
  vip: z.strictObject({ address: z.string(), holders: z.array(z.string()) }),
  backup: z
    .strictObject({ file: z.string(), at: z.iso.datetime(), bytes: z.number() })
    .optional()
    .describe('the newest in backup.directory'),
  unfinished: z.array(z.strictObject({ host: z.string(), work: z.string() })),
  drift: z
    .strictObject({ changes: z.int(), hosts: z.array(z.string()), failed: z.array(z.string()) })
    .optional()
    .describe('with --drift: what npx konverge site --check would change'),
});

export type Status = z.output<typeof statusSchema>;
export type Finding = z.output<typeof finding>;

type Severity = Finding['severity'];
type Area = Finding['area'];
type More = Pick<Finding, 'host'> & { readonly fix?: string };

export const say = (severity: Severity, area: Area, message: string, { fix, ...more }: More = {}): Finding => ({
  severity,
  area,
  message,
  ...more,
  ...(fix === undefined ? {} : { mend: fix }),
});
