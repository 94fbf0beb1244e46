import { z } from 'zod';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { omitUndefined } from '../../lib/internal.ts';

const findingSchema = z.strictObject({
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
    'addon',
    'encryption',
  ]),
  host: z.string().optional(),
  message: z.string(),
  mend: z.string().optional(),
  command: z.string().optional().describe('the command in mend that repairs the fault, if there is one'),
  id: z.string().optional().describe('set for a cause, such as etcd-data/cp2'),
  causedBy: z.string().optional().describe('set for a symptom: the id of its cause'),
});

const hostSchema = z.strictObject({
  name: z.string(),
  reached: z.boolean(),
  kubelet: z.string().optional().describe('version of the installed kubelet binary'),
  clockMs: z.number().optional().describe('clock offset in milliseconds; absent if chrony is not running'),
  endpointMs: z
    .number()
    .optional()
    .describe('response time of the API endpoint in milliseconds; absent if it did not respond'),
  certificate: z
    .strictObject({ path: z.string(), days: z.int() })
    .optional()
    .describe('the certificate that expires first'),
  renewal: z
    .strictObject({ active: z.boolean(), failed: z.boolean(), next: z.iso.datetime().optional() })
    .optional()
    .describe('the certificate renewal timer: whether it runs, whether its last run failed, and its next run'),
});

const node = z.strictObject({
  name: z.string(),
  ready: z.boolean(),
  kubelet: z.string().describe('version of the running kubelet'),
  cordoned: z.boolean(),
  heldBy: z.array(z.string()).describe('the reason, owner and time of a cordon set by konverge'),
});

const apiServer = z.strictObject({
  host: z.string(),
  ready: z.boolean(),
  version: z.string().optional(),
  behind: z.record(z.string(), z.string()).describe('state of each API server in the haproxy of this host'),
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

const encryption = z.strictObject({
  state: z
    .enum(['off', 'on', 'changing', 'custom'])
    .describe("custom: the API servers have an encryption configuration of the operator's own"),
  key: z.string().optional().describe('name of the key, if the state is on'),
  keyCreatedAt: z.iso.datetime().optional(),
  nodes: z
    .array(z.strictObject({ host: z.string(), providers: z.array(z.string()), loaded: z.boolean().optional() }))
    .describe("the API servers that use konverge's keys; each writes with its first provider"),
  secrets: z
    .record(z.string(), z.int())
    .optional()
    .describe('the first 2000 Secrets in etcd, counted by key; identity is plain text'),
});

/** The output of `konverge status --json`. While `schema` is 1, fields may be added but are never removed or redefined. */
export const statusSchema = z.strictObject({
  schema: z.literal(1),
  cluster: z.string(),
  at: z.iso.datetime(),
  exitCode: z.int(),
  findings: z.array(findingSchema).describe('findings, most severe first, and causes before their symptoms'),
  hosts: z.array(hostSchema),
  nodes: z.array(node).describe('empty if no API server responds'),
  apiServers: z.array(apiServer),
  images: z
    .record(z.string(), z.record(z.string(), z.string()))
    .describe('static pod images by control-plane node and component'),
  etcd: z
    .strictObject({
      topology: z.enum(['stacked', 'external']),
      leader: z.string().optional(),
      members: z.array(member),
      alarms: z.array(z.string()),
    })
    .optional()
    .describe('absent if etcd could not be queried'),
  dataPlane: z
    .strictObject({ problems: z.array(z.string()), verified: z.array(z.string()), skipped: z.array(z.string()) })
    .optional()
    .describe('tests of pod traffic, Services and DNS; absent if no API server responds'),
  endpoint: z
    .strictObject({ mode: clusterShape.endpointMode.unwrap(), host: z.string(), port: z.int() })
    .optional()
    .describe('how nodes reach the API'),
  addons: z
    .array(
      z.strictObject({
        name: z.string(),
        installed: z.boolean(),
        version: z.string().optional().describe('installed version of a preset'),
        healthy: z.boolean().optional().describe('absent if the vars do not ask for the add-on'),
      }),
    )
    .optional()
    .describe('absent if the var addons is not set, or no API server responds'),
  vip: z
    .strictObject({ address: z.string(), holders: z.array(z.string()) })
    .describe('both fields are empty without a virtual IP'),
  backup: z
    .strictObject({ file: z.string(), at: z.iso.datetime(), bytes: z.number() })
    .optional()
    .describe('the newest backup in backup.directory'),
  encryption: encryption.optional().describe('the encryption of Secrets; absent if no control-plane node responds'),
  unfinished: z.array(z.strictObject({ host: z.string(), work: z.string() })),
  drift: z
    .strictObject({ changes: z.int(), hosts: z.array(z.string()), failed: z.array(z.string()) })
    .optional()
    .describe('with --drift: the changes that npx konverge site would make'),
});

export type Status = z.output<typeof statusSchema>;
export type Finding = z.output<typeof findingSchema>;

type Severity = Finding['severity'];
type Area = Finding['area'];
type FindingDetails = Pick<Finding, 'host' | 'id' | 'command'> & { readonly fix?: string | undefined };

/** Creates a finding. The JSON document calls the fix `mend`. */
export const createFinding = (
  severity: Severity,
  area: Area,
  message: string,
  { fix, ...details }: FindingDetails = {},
): Finding => ({ severity, area, message, ...omitUndefined({ ...details, mend: fix }) });

/** Attributes a finding to a host. */
export const withHost = (finding: Finding, host: string): Finding => ({
  ...finding,
  host,
  message: `${host}: ${finding.message}`,
});

const count = z.int().min(0);

/** The thresholds of `konverge status`. */
export const statusSettings = z.strictObject({
  certificateDays: count
    .default(30)
    .describe('warn if a certificate expires within this many days; on a host, fewer than 7 days is an error'),
  backupHours: count
    .default(48)
    .describe('warn if there is no backup newer than this many hours; 0 disables the check'),
  clockMs: count
    .default(200)
    .describe('warn if a clock is off by more than this many milliseconds; more than 1 s is an error'),
  etcdLag: count.default(1_000).describe('warn if an etcd member is more than this many raft entries behind'),
  etcdFull: z
    .int()
    .min(1)
    .max(100)
    .default(70)
    .describe('warn if the etcd database exceeds this percentage of its quota'),
  restartMinutes: count.default(60).describe('report kube-system containers that restarted within this many minutes'),
});
