import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { toAddonsSection, usesAddons } from '../../../cluster/features/addons/status.ts';
import { addonStep } from '../../../cluster/features/addons/step.ts';
import { keepInstalled } from '../../../cluster/features/upgrade/keep-installed.ts';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { statusWith } from '../../commands/status/snapshot.ts';
import { type AddonProject, addonHost, loadAddonProject } from '../../support/addon-host.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { selfSigned } from '../../support/haproxy.ts';
import { createInventoryFolder } from '../../support/inventory.ts';

let api: ApiServer;
beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api.stop());
afterEach(() => vi.useRealTimers());

/** Like Cilium's chart, it keeps the certificate of an existing Secret. */
const generated = (name: string, annotations = '{}'): string => `
{{- $old := lookup "v1" "Secret" .Release.Namespace "${name}" }}
apiVersion: v1
kind: Secret
metadata: { name: ${name}, annotations: ${annotations} }
data:
  crt: {{ dig "data" "crt" ((genCA "test" (int .Values.days)).Cert | b64enc) $old }}
`;

const chart = {
  '/chart/Chart.yaml': '{ apiVersion: v2, name: app, version: 1.0.0 }',
  '/chart/templates/tls.yaml': generated('tls'),
};

test("status warns of the certificates in an add-on's Secrets until they are renewed", async () => {
  const host = await addonHost(api);
  const { key, cert } = await selfSigned(createInventoryFolder({}));
  const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  const stringData = { pem: key + damaged + cert, password: 'hunter2' };
  const project = (days: number, certificateDays = 30): AddonProject => ({
    addons: {
      app: { chart: 'chart', values: { days } },
      own: { namespace: 'own', objects: [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' }, stringData }] },
    },
    vars: { status: { certificateDays } },
    files: { ...chart, '/chart/templates/hook.yaml': generated('hook', '{ helm.sh/hook: pre-install }') },
  });
  const messages = async (current: AddonProject) => (await host.status(current)).findings.map(({ message }) => message);
  const tls = 'add-on app has a certificate in crt of Secret app/tls, which expires in 9 days';
  const hook = 'add-on app has a certificate in crt of Secret app/hook, which expires in 9 days';
  const own = 'add-on own has a certificate in pem of Secret own/a, which expires in 1 day';

  await host.run(project(10), 'site');
  expect(await messages(project(10))).toEqual([tls, hook, own]);
  expect(await messages(project(10, 9))).toEqual([own]);

  await host.run(project(400), 'site');
  expect(await messages(project(400))).toEqual([tls, hook, own]);
  await api.call('DELETE', '/api/v1/namespaces/app/secrets/tls');
  await host.run(project(401), 'site');
  expect(await messages(project(401))).toEqual([hook, own]);

  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3 * 86_400_000 });
  const status = await host.status(project(401, 0));
  expect(status.findings).toEqual([
    {
      severity: 'warning',
      area: 'certificate',
      message: expect.stringMatching(/own\/a, which expired on \d{4}-\d\d-\d\d$/),
      mend: expect.stringContaining('site --tags own'),
    },
  ]);
  // `entry` is the project's own input, which has the key.
  const read = { ...status, states: status.states.map((state) => ({ ...state, entry: undefined })) };
  expect(JSON.stringify(read)).not.toMatch(new RegExp(`BEGIN|${btoa('-----BEGIN').slice(0, 12)}`));
});

test('status checks the certificates of the network plugin, but does not list it as an add-on', async () => {
  const host = await addonHost(api);
  const settings = { chart: 'chart', namespace: 'net', values: { days: 10 } };
  const folder = createInventoryFolder(chart);
  await host.run({ addons: {} }, [
    keepInstalled(addonStep<ClusterVars>('network-chart', () => ({ settings, folder }))),
  ]);
  const { states, findings } = await host.status({ addons: {} });
  expect(findings.filter(({ message }) => message.includes('network'))).toMatchObject([
    {
      message: 'the network plugin has a certificate in crt of Secret net/tls, which expires in 9 days',
      mend: expect.stringContaining('site --tags network'),
    },
  ]);
  expect(toAddonsSection(states).map(({ name }) => name)).not.toContain('network-chart');
});

test.each([
  ['cilium', true],
  ['calico', false],
])('without the var addons, the plugin %s is probed as an add-on: %s', async (plugin, expected) => {
  const { hosts } = await loadAddonProject({ addons: {}, vars: { network: { plugin } } });
  expect(hosts.map(({ vars }) => usesAddons({ ...vars, addons: undefined }))).toEqual([expected]);
});

test('the JSON output has no addons without that var', async () => {
  expect(await statusWith({ addons: { value: [] } })).not.toHaveProperty('addons');
});
