import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { mergeConfigFields } from '../../../kube/api/component-config.ts';
import { KonvergeError } from '../../../lib/index.ts';
import { kubeProxyConfig } from '../../../roles/kube-proxy-config/index.ts';
import { kubeProxyConfigured, kubeProxyProbe } from '../../../roles/kube-proxy-config/kube-proxy.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, runsProbe } from '../../support/kubernetes-hosts.ts';

const api = { address: '10.0.0.11', port: 6443 };
const config = 'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nmode: ""\nconntrack:\n  maxPerCore: null\n';
const annotated = (changed: string) => ({
  metadata: changed === '' ? {} : { annotations: { 'konverge/changed': changed } },
});
const probeOutput = (changed: string, started: string): string =>
  [{ ...annotated(changed), data: { 'config.conf': config } }, { spec: { template: annotated(started) } }]
    .map((object) => JSON.stringify(object))
    .join('\n');
const noChanges = { changed: () => false };

test.each<[string, string, Readonly<Record<string, unknown>>, readonly string[]]>([
  ['no fields', probeOutput('', ''), {}, []],
  ['fields that are already set', probeOutput('', ''), { mode: '' }, []],
  ['a changed field', probeOutput('', ''), { conntrack: { maxPerCore: 0 } }, ['content differs']],
  ['a pending restart', probeOutput('2026', ''), {}, ['restart the kube-proxy pods']],
  ['a completed restart', probeOutput('2026', '2026'), {}, []],
  [
    'a changed field and a pending restart',
    probeOutput('2026', '2025'),
    { mode: 'ipvs' },
    ['content differs', 'restart the kube-proxy pods'],
  ],
  ['no kube-proxy', '', { mode: 'ipvs' }, []],
])('lists the required changes given %s', (_, output, fields, paths) => {
  const state = kubeProxyProbe(api).parse(Buffer.from(output));
  const changes = kubeProxyConfigured((text) => mergeConfigFields(text, fields), api).diff(state, noChanges);
  expect(changes.map(({ path }) => path)).toEqual(paths);
});

/** A cluster with one ready pod, whose configuration has the manual edit `mode: ipvs`. `isStuck` fails the rollout. */
function createCluster(isStuck = false) {
  const defaults = 'kind: KubeProxyConfiguration\nclusterCIDR: 10.244.0.0/16\nmode: ""\n';
  const objects = [
    { metadata: {}, data: { 'config.conf': defaults.replace('""', 'ipvs') } },
    { spec: { template: { metadata: {} } }, status: { numberReady: 1, desiredNumberScheduled: 1 } },
  ];
  const others = answerBeforeChanges({
    'api-state': kubeadmStateOutput.controlPlane,
    'kube-proxy-defaults': { cached: defaults },
    records: '',
  });
  const hosts = fakeHosts({
    hosts: inventory,
    answer: (name, script) =>
      runsProbe(script, kubeProxyProbe(api))
        ? objects.map((object) => JSON.stringify(object)).join('\n')
        : others(name, script),
    reply(_, script) {
      if (script.includes('roll_out')) objects[0] = { metadata: {}, data: { 'config.conf': defaults } };
      if (isStuck && script.includes('check_rollouts')) throw new KonvergeError('TimedOut', 'stuck');
      return '';
    },
  });
  return {
    hosts,
    run: (repairDrift: boolean) => hosts.run(kubeProxyConfig({ podSubnet: '10.244.0.0/16', repairDrift }), 'mn01'),
  };
}

test('a manual edit is named, and is copied and replaced only with repairDrift', async () => {
  const noted = await createCluster().run(false);
  expect(noted.notes).toEqual([expect.stringContaining('differs from the project in mode;')]);
  expect(noted.said()).not.toContain('mn01: kube-proxy KubeProxyConfiguration');
  expect((await createCluster().run(true)).said().join()).toMatch(
    /keep a copy of kube-proxy.*kube-proxy KubeProxyConfiguration/,
  );
});

test('a rollout that does not finish is rolled back', async () => {
  const { hosts, run } = createCluster(true);
  await expect(run(true)).rejects.toMatchObject({ details: { fix: expect.stringContaining('was restored') } });
  expect(hosts.said().at(-1)).toBe('mn01: kube-proxy previous KubeProxyConfiguration');
});
