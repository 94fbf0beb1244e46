import { describe, expect, test } from 'vitest';
import { kubeProxyConfigured, kubeProxyProbe } from '../../roles/kube-proxy-config/kube-proxy.ts';

const api = { address: '10.0.0.11', port: 6443 };
const config = 'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nmode: ""\nconntrack:\n  maxPerCore: null\n';
const said = (changed: string, started: string): string => `@@${changed}\n\n${config}@@\n${started}\n`;
const nothing = { changed: () => false };

describe.each<[string, string, Readonly<Record<string, unknown>>, readonly string[]]>([
  ['as kubeadm left it', said('', ''), {}, []],
  ['fields that it has', said('', ''), { mode: '' }, []],
  ['another field', said('', ''), { conntrack: { maxPerCore: 0 } }, ['content']],
  ['killed between the two', said('2026', ''), {}, ['pods']],
  ['started since', said('2026', '2026'), {}, []],
  ['both', said('2026', '2025'), { mode: 'ipvs' }, ['content', 'pods']],
  ['no kube-proxy', '', { mode: 'ipvs' }, []],
])('%s', (_, out, fields, paths) => {
  test('is told', () => {
    const state = kubeProxyProbe(api).parse(Buffer.from(out));
    expect(
      kubeProxyConfigured(fields, api)
        .diff(state, nothing)
        .map(({ path }) => path),
    ).toEqual(paths);
  });
});
