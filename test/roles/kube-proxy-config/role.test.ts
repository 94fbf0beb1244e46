import { expect, test } from 'vitest';
import { kubeProxyConfigured, kubeProxyProbe } from '../../../roles/kube-proxy-config/kube-proxy.ts';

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
  const changes = kubeProxyConfigured(fields, api).diff(state, noChanges);
  expect(changes.map(({ path }) => path)).toEqual(paths);
});
