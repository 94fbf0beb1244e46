/* evidence
needs: no lab
covers: [kube/helm]
proves:
  Charts give the same objects as with Helm 3 and 4: API server
*/

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { chartCases, pendingLoadBalancer } from '../kube/helm/chart-cases.ts';
import { expectSameAsHelm, type ServerPair, startServerPair } from '../support/helm-differential.ts';
import { describeUpstream } from '../support/upstream.ts';

describe('own charts with Helm 3', () => {
  let servers: ServerPair;
  beforeAll(async () => {
    servers = await startServerPair();
  });
  afterAll(() => servers.stop());

  test.each([...chartCases, ['names a Service without an address', pendingLoadBalancer] as const])(
    '%s',
    (_, chartCase) => expect(chartCase(servers, 3)).resolves.toBeUndefined(),
  );
});

const upstream = process.env['KONVERGE_UPSTREAM'] ?? '';
const charts = ['addons', 'network']
  .flatMap((folder) => (upstream === '' ? [] : readdirSync(join(upstream, folder)).map((name) => `${folder}/${name}`)))
  .filter((path) => path.endsWith('.tgz') || existsSync(join(upstream, path, 'Chart.yaml')));

/** The values of the install and of the upgrade. No controller would run a hook's Job. */
const valuesByChart: Readonly<Record<string, readonly [string, string]>> = {
  'cert-manager': [
    '{ startupapicheck: { enabled: false } }',
    '{ startupapicheck: { enabled: false }, crds: { enabled: true } }',
  ],
  cilium: ['{}', '{ hubble: { relay: { enabled: true } }, operator: { replicas: 1 } }'],
  metallb: ['{}', '{ speaker: { logLevel: debug } }'],
};

describeUpstream("upstream's charts", () => {
  test('the folder has charts', () => expect(charts).not.toEqual([]));

  test.each(charts.flatMap((path) => ([3, 4] as const).map((major) => [path, major] as const)))(
    '%s with Helm %i',
    async (file, major) => {
      const servers = await startServerPair();
      onTestFinished(async () => {
        await servers.stop();
      });
      const [, name = ''] = /\/(.+)-\d/.exec(file) ?? [];
      const path = join(upstream, file);
      const values = valuesByChart[name] ?? ['{}', '{ podLabels: { changed: label } }'];
      const [, upgrade = []] = await expectSameAsHelm(servers, major, {
        name,
        chart: { path },
        helmArgs: [path],
        values,
      });
      expect(upgrade.length).toBeGreaterThan(1);
    },
  );
});
