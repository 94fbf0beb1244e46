import type { Finding, Status } from '../../cluster/core/status.ts';
import type { Paint } from '../../lib/index.ts';
import { formatCount, groupBy, table } from '../../lib/internal.ts';

const marks = { error: ['✖', 'red'], warning: ['!', 'yellow'], note: ['·', 'dim'] } as const;

/** Formats the status for a terminal: the findings, a table of hosts, then a cluster summary. */
export function formatStatus(status: Status, paint: Paint): string {
  const nodes = new Map(status.nodes.map((node) => [node.name, node]));
  const rows = status.hosts.map((host) => hostCells(status, host, nodes.get(host.name)));
  const byCause = groupBy(status.findings, ({ causedBy }) => causedBy);
  return [
    paint('bold', `${status.cluster}: ${formatSummary(status)}`),
    '',
    ...(byCause.get(undefined) ?? []).flatMap((finding) => [
      ...findingLines(finding, paint),
      ...symptomLines(byCause.get(finding.id ?? '') ?? []).map((line) => paint('dim', line)),
    ]),
    ...(status.findings.length === 0 ? [] : ['']),
    ...table(
      [headings, ...rows].map((row) => row.map((text) => ({ text }))),
      paint,
    ),
    '',
    ...clusterLines(status),
  ].join('\n');
}

function formatSummary({ findings, dataPlane }: Status): string {
  const count = (severity: Finding['severity'], word: string): readonly string[] => {
    const { length } = findings.filter((finding) => finding.severity === severity && finding.causedBy === undefined);
    return length === 0 ? [] : [formatCount(length, word)];
  };
  const skipped = dataPlane?.skipped.length ?? 0;
  const withoutFaults = skipped === 0 ? 'healthy' : `no fault found, ${formatCount(skipped, 'check')} skipped`;
  return [...count('error', 'error'), ...count('warning', 'warning')].join(', ') || withoutFaults;
}

function findingLines({ severity, message, mend: fix }: Finding, paint: Paint): readonly string[] {
  const [mark, style] = marks[severity];
  return [`${paint(style, mark)} ${message}`, ...(fix === undefined ? [] : [paint('dim', `    ${fix}`)])];
}

const maxSymptoms = 5;

function symptomLines(symptoms: readonly Finding[]): readonly string[] {
  const shown = symptoms.slice(0, maxSymptoms).map(({ message }) => message);
  const rest = symptoms.length > maxSymptoms ? [`and ${symptoms.length - maxSymptoms} more, which --json lists`] : [];
  return [...shown, ...rest].map((text) => `      ↳ ${text}`);
}

const headings = ['host', 'node', 'kubelet', 'API server', 'etcd', 'endpoint', 'clock', 'certificates'];

function hostCells(
  status: Status,
  host: Status['hosts'][number],
  node: Status['nodes'][number] | undefined,
): readonly string[] {
  const { name, reached, endpointMs, clockMs, certificate } = host;
  if (!reached) return [name, 'unreachable', ...headings.slice(2).map(() => '–')];
  const renewal = host.renewal?.next === undefined ? '' : `, next check ${host.renewal.next.slice(0, 10)}`;
  const api = status.apiServers.find((entry) => entry.host === name);
  const member = status.etcd?.members.find((entry) => entry.name === name);
  return [
    name,
    node === undefined ? '?' : `${node.ready ? 'Ready' : 'not Ready'}${node.cordoned ? ', cordoned' : ''}`,
    node?.kubelet ?? host.kubelet ?? '–',
    api === undefined ? '–' : api.ready ? (api.version ?? 'ready') : 'not ready',
    member === undefined ? '–' : memberCell(member, status.etcd?.leader === name),
    endpointMs === undefined ? (host.kubelet === undefined ? '–' : 'no response') : `${endpointMs} ms`,
    clockMs === undefined ? '?' : `${clockMs < 1 ? '<1' : Math.round(clockMs)} ms`,
    certificate === undefined ? '–' : `${formatCount(certificate.days, 'day')}${renewal}`,
  ];
}

type Member = NonNullable<Status['etcd']>['members'][number];

const memberCell = ({ healthy, bytes }: Member, isLeader: boolean): string =>
  `${healthy ? (isLeader ? 'leader' : 'member') : 'unhealthy'}${bytes === undefined ? '' : ` ${formatMebibytes(bytes)}`}`;

const formatMebibytes = (bytes: number): string => `${(bytes / 1_048_576).toFixed(1)} MiB`;

const balancers = {
  external: 'an external load balancer, whose backends konverge cannot see',
  'node-local': 'haproxy on every node',
};

const describeAddon = ({ name, installed, version }: NonNullable<Status['addons']>[number]): string =>
  [name, installed ? version : '(not installed)'].filter(Boolean).join(' ');

function describeEncryption({ state, key, secrets = {} }: NonNullable<Status['encryption']>): string {
  const counts = Object.entries(secrets).map(([name, count]) => `${count} with ${name}`);
  return {
    off: 'not encrypted',
    on: `encrypted with ${key}`,
    changing: ['encryption is changing', ...counts].join(', '),
    custom: 'your own encryption configuration',
  }[state];
}

function clusterLines({
  endpoint,
  vip,
  etcd,
  dataPlane,
  addons,
  encryption,
  backup,
  drift,
}: Status): readonly string[] {
  const versions = [...new Set((etcd?.members ?? []).flatMap(({ version }) => version ?? []))].join(', ');
  return [
    endpoint === undefined || endpoint.mode === 'virtual-ip'
      ? `VIP     ${vip.address} on ${vip.holders.join(', ') || 'no host'}`
      : `API     ${endpoint.host}:${endpoint.port}, ${balancers[endpoint.mode]}`,
    `etcd    ${etcd === undefined ? 'not queried' : `${etcd.topology}, ${formatCount(etcd.members.length, 'member')}, ${versions}, leader ${etcd.leader ?? 'unknown'}`}`,
    ...(dataPlane?.verified ?? []).map((text, i) => `${i === 0 ? 'network' : '       '} ${text}`),
    ...(addons === undefined ? [] : [`add-ons ${addons.map(describeAddon).join(', ') || 'none'}`]),
    ...(encryption === undefined ? [] : [`Secrets ${describeEncryption(encryption)}`]),
    `backup  ${backup === undefined ? 'none' : `${backup.at}, ${formatMebibytes(backup.bytes)}, ${backup.file}`}`,
    ...(drift === undefined ? [] : [`drift   ${formatCount(drift.changes, 'change')}`]),
  ];
}
