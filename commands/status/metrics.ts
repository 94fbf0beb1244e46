import type { Status } from '../../cluster/core/status.ts';

type Labels = Readonly<Record<string, string>>;
/** A sample without a value is omitted. */
type Sample = readonly [labels: Labels, value: number | undefined];

/** Formats the status in the Prometheus text format: https://prometheus.io/docs/instrumenting/exposition_formats/ */
export function formatMetrics(status: Status): string {
  const { findings, etcd, dataPlane, backup, drift } = status;
  const count = (severity: string): number => findings.filter((finding) => finding.severity === severity).length;
  const counts = ['error', 'warning'].map((severity): Sample => [{ severity }, count(severity)]);
  const members = (etcd?.members ?? []).map(({ name, healthy }): Sample => [{ member: name }, Number(healthy)]);
  return [
    metric('exit_code', 'Exit code of konverge status; 0 means healthy.', [[{}, status.exitCode]]),
    metric('timestamp_seconds', 'Unix time of the status check.', [[{}, Date.parse(status.at) / 1000]]),
    metric('findings', 'Number of findings by severity.', counts),
    ...hostMetrics(status),
    metric('etcd_healthy', 'Whether the etcd member is healthy.', members),
    metric('data_plane_problems', 'Number of failures in pod traffic, Services and DNS.', [
      [{}, dataPlane?.problems.length],
    ]),
    metric('backup_timestamp_seconds', 'Unix time of the newest backup.', [
      [{}, backup && Date.parse(backup.at) / 1000],
    ]),
    ...encryptionMetrics(status),
    metric('drift_changes', 'Number of changes that konverge site would make.', [[{}, drift?.changes]]),
  ].join('');
}

function encryptionMetrics({ encryption }: Status): readonly string[] {
  if (encryption === undefined) return [];
  const { state, keyCreatedAt, secrets = {} } = encryption;
  const counts = Object.entries(secrets).map(([provider, count]): Sample => [{ provider }, count]);
  const created = keyCreatedAt === undefined ? undefined : Date.parse(keyCreatedAt) / 1000;
  return [
    metric('secrets_encrypted', "Whether all Secrets are encrypted with konverge's key.", [
      [{}, Number(state === 'on')],
    ]),
    metric('encryption_key_timestamp_seconds', 'Unix time at which the key was generated.', [[{}, created]]),
    metric('stored_secrets', 'Number of Secrets in etcd by provider, among the first 2000.', counts),
  ];
}

function hostMetrics({ hosts, nodes, apiServers }: Status): readonly string[] {
  const reached = hosts.map((host): Sample => [{ host: host.name }, Number(host.reached)]);
  const nodesReady = nodes.map(({ name, ready }): Sample => [{ host: name }, Number(ready)]);
  const apisReady = apiServers.map(({ host, ready }): Sample => [{ host }, Number(ready)]);
  const days = hosts.map(({ name, certificate }): Sample => [{ host: name }, certificate?.days]);
  const offsets = hosts.map(({ name, clockMs }): Sample => [{ host: name }, clockMs && clockMs / 1000]);
  return [
    metric('host_reached', 'Whether the host was reachable.', reached),
    metric('node_ready', 'Whether the Node is Ready.', nodesReady),
    metric('api_ready', 'Whether the API server on the host is ready.', apisReady),
    metric('certificate_days', 'Days until the first certificate on the host expires.', days),
    metric('clock_offset_seconds', 'Absolute clock offset of the host.', offsets),
  ];
}

function metric(name: string, help: string, samples: readonly Sample[]): string {
  const known = samples.filter(([, value]) => value !== undefined);
  if (known.length === 0) return '';
  const fullName = `konverge_${name}`;
  const lines = known.map(([labels, value]) => `${fullName}${formatLabels(labels)} ${value}`);
  return `# HELP ${fullName} ${help}\n# TYPE ${fullName} gauge\n${lines.join('\n')}\n`;
}

function formatLabels(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}
