import type { Status } from './schema.ts';

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [labels: Labels, value: number];

/** The status as Prometheus reads it from a file: https://prometheus.io/docs/instrumenting/exposition_formats/ */
export function formatMetrics(status: Status): string {
  const { findings, etcd, dataPlane, backup, drift } = status;
  const count = (severity: string): number => findings.filter((each) => each.severity === severity).length;
  const counts = ['error', 'warning'].map((severity): Sample => [{ severity }, count(severity)]);
  const members = (etcd?.members ?? []).map(({ name, healthy }): Sample => [{ member: name }, Number(healthy)]);
  const backedUp = backup === undefined ? [] : [Date.parse(backup.at) / 1000];
  return [
    metric('exit_code', 'exit code of npx konverge status: 0 is healthy', [[{}, status.exitCode]]),
    metric('timestamp_seconds', 'when it was looked', [[{}, Date.parse(status.at) / 1000]]),
    metric('findings', 'what is worth saying', counts),
    ...hostMetrics(status),
    metric('etcd_healthy', '1 = the member is healthy', members),
    metric(
      'data_plane_problems',
      'failures of pod traffic, Services and DNS',
      dataPlane === undefined ? [] : [[{}, dataPlane.problems.length]],
    ),
    metric(
      'backup_timestamp_seconds',
      'when the newest backup was made',
      backedUp.map((value) => [{}, value]),
    ),
    metric(
      'drift_changes',
      'what npx konverge site --check would change',
      drift === undefined ? [] : [[{}, drift.changes]],
    ),
  ].join('');
}

function hostMetrics({ hosts, nodes, apiServers }: Status): readonly string[] {
  const days = hosts.flatMap(({ name, certificate }): readonly Sample[] =>
    certificate === undefined ? [] : [[{ host: name }, certificate.days]],
  );
  const offsets = hosts.flatMap(({ name, clockMs }): readonly Sample[] =>
    clockMs === undefined ? [] : [[{ host: name }, clockMs / 1000]],
  );
  const reached = hosts.map((each): Sample => [{ host: each.name }, Number(each.reached)]);
  const ready = nodes.map((each): Sample => [{ host: each.name }, Number(each.ready)]);
  return [
    metric('host_reached', '1 = it answered', reached),
    metric('node_ready', '1 = Ready', ready),
    metric(
      'api_ready',
      '1 = the API server of the host is ready',
      apiServers.map((each) => [{ host: each.host }, Number(each.ready)]),
    ),
    metric('certificate_days', 'until the first certificate of the host expires', days),
    metric('clock_offset_seconds', 'how far the clock is off', offsets),
  ];
}

function metric(name: string, help: string, samples: readonly Sample[]): string {
  if (samples.length === 0) return '';
  const full = `konverge_${name}`;
  const lines = samples.map(([labels, value]) => `${full}${labelText(labels)} ${value}`);
  return `# HELP ${full} ${help}\n# TYPE ${full} gauge\n${lines.join('\n')}\n`;
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}
