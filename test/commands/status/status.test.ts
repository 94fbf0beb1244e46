import { expect, test } from 'vitest';
import { formatMetrics } from '../../../commands/status/metrics.ts';
import { formatStatus } from '../../../commands/status/text.ts';
import { statusWith } from './snapshot.ts';

test('a healthy cluster has no findings, as text and as metrics', async () => {
  const status = await statusWith();
  expect({ findings: status.findings, exitCode: status.exitCode }).toEqual({ findings: [], exitCode: 0 });
  expect(formatStatus(status, (_, text) => text)).toMatchInlineSnapshot(`
    "kubernetes: healthy

    host   node  kubelet  API server            etcd  endpoint  clock  certificates
    mn01  Ready   1.29.6      1.29.6  member 9.5 MiB     12 ms  <1 ms      300 days
    mn02  Ready   1.29.6      1.29.6  leader 9.5 MiB     12 ms  <1 ms      300 days
    mn03  Ready   1.29.6      1.29.6  member 9.5 MiB     12 ms  <1 ms      300 days
    wn01  Ready   1.29.6           –               –     12 ms  <1 ms      300 days
    wn02  Ready   1.29.6           –               –     12 ms  <1 ms      300 days

    VIP     192.168.10.240 on mn01
    etcd    stacked, 3 members, 3.5.12, leader mn02
    backup  2026-12-18T12:00:01.000Z, 1.0 MiB, /b/kubernetes-x.tgz"
  `);
  expect(formatMetrics(status)).toMatchInlineSnapshot(`
    "# HELP konverge_exit_code Exit code of konverge status; 0 means healthy.
    # TYPE konverge_exit_code gauge
    konverge_exit_code 0
    # HELP konverge_timestamp_seconds Unix time of the status check.
    # TYPE konverge_timestamp_seconds gauge
    konverge_timestamp_seconds 1797681600
    # HELP konverge_findings Number of findings by severity.
    # TYPE konverge_findings gauge
    konverge_findings{severity="error"} 0
    konverge_findings{severity="warning"} 0
    # HELP konverge_host_reached Whether the host was reachable.
    # TYPE konverge_host_reached gauge
    konverge_host_reached{host="mn01"} 1
    konverge_host_reached{host="mn02"} 1
    konverge_host_reached{host="mn03"} 1
    konverge_host_reached{host="wn01"} 1
    konverge_host_reached{host="wn02"} 1
    # HELP konverge_node_ready Whether the Node is Ready.
    # TYPE konverge_node_ready gauge
    konverge_node_ready{host="mn01"} 1
    konverge_node_ready{host="mn02"} 1
    konverge_node_ready{host="mn03"} 1
    konverge_node_ready{host="wn01"} 1
    konverge_node_ready{host="wn02"} 1
    # HELP konverge_api_ready Whether the API server on the host is ready.
    # TYPE konverge_api_ready gauge
    konverge_api_ready{host="mn01"} 1
    konverge_api_ready{host="mn02"} 1
    konverge_api_ready{host="mn03"} 1
    # HELP konverge_certificate_days Days until the first certificate on the host expires.
    # TYPE konverge_certificate_days gauge
    konverge_certificate_days{host="mn01"} 300
    konverge_certificate_days{host="mn02"} 300
    konverge_certificate_days{host="mn03"} 300
    konverge_certificate_days{host="wn01"} 300
    konverge_certificate_days{host="wn02"} 300
    # HELP konverge_clock_offset_seconds Absolute clock offset of the host.
    # TYPE konverge_clock_offset_seconds gauge
    konverge_clock_offset_seconds{host="mn01"} 0.0002
    konverge_clock_offset_seconds{host="mn02"} 0.0002
    konverge_clock_offset_seconds{host="mn03"} 0.0002
    konverge_clock_offset_seconds{host="wn01"} 0.0002
    konverge_clock_offset_seconds{host="wn02"} 0.0002
    # HELP konverge_etcd_healthy Whether the etcd member is healthy.
    # TYPE konverge_etcd_healthy gauge
    konverge_etcd_healthy{member="mn01"} 1
    konverge_etcd_healthy{member="mn02"} 1
    konverge_etcd_healthy{member="mn03"} 1
    # HELP konverge_backup_timestamp_seconds Unix time of the newest backup.
    # TYPE konverge_backup_timestamp_seconds gauge
    konverge_backup_timestamp_seconds 1797595201
    "
  `);
});

test("the date beside a certificate is the timer's next check", async () => {
  const renewal = { active: true, failed: false, next: '2026-12-20T03:00:00.000Z' };
  const status = await statusWith({ hosts: { mn01: { renewal } } });
  expect(formatStatus(status, (_, text) => text)).toMatch(/^mn01 .* 300 days, next check 2026-12-20$/m);
});

test('a Typha that still runs with calico.variant plain is a warning', async () => {
  const pod = { name: 'calico-typha-5d8f-x2k', node: 'wn01', phase: 'Running', ready: true, restarts: 0, image: '' };
  const { findings, exitCode } = await statusWith({ vars: ['calico.variant=plain'], cluster: { pods: [pod] } });
  expect([exitCode, findings]).toMatchObject([5, [{ message: expect.stringContaining('Typha still runs') }]]);

  const ended = await statusWith({ vars: ['calico.variant=plain'], cluster: { pods: [{ ...pod, phase: 'Failed' }] } });
  expect(ended.findings).toEqual([]);
});
