import { defineRole, directory, file, onChange, sh, timer, user } from 'konverge';

export const metricsFile = '/var/lib/node-metrics/node.prom';
const program = '/usr/local/bin/export-node-metrics';

/** Writes the load and the free memory to a file in Prometheus's text format, every minute. */
export const metrics = defineRole({
  name: 'metrics',
  dir: import.meta.dirname,
  async run({ ensure }) {
    const exporter = file(program, { from: 'export-node-metrics', mode: 0o755 });
    const job = { run: sh`${program} ${metricsFile}`, user: 'node-metrics' };
    await ensure(
      user('node-metrics', { system: true, createHome: false, shell: '/usr/sbin/nologin' }),
      directory('/var/lib/node-metrics', { owner: 'node-metrics', group: 'node-metrics' }),
      exporter,
      onChange('export metrics now', { of: [exporter], ...job }),
      timer('node-metrics', { onCalendar: 'minutely', ...job }),
    );
  },
});
