import { describe, expect, test } from 'vitest';
import { mergeConfigFields } from '../../../lib/kubernetes/component-config.ts';

// A kubelet configuration as written by kubeadm 1.32.
const text = `apiVersion: kubelet.config.k8s.io/v1beta1
authentication:
  anonymous:
    enabled: false
  x509:
    clientCAFile: /etc/kubernetes/pki/ca.crt
cgroupDriver: systemd
clusterDNS:
- 172.16.0.10
evictionPressureTransitionPeriod: 1m0s
kind: KubeletConfiguration
maxPods: 110
`;

describe('mergeConfigFields returns the text unchanged if the fields are already set', () => {
  test.each([
    [{}],
    [{ maxPods: 110 }],
    [{ authentication: { anonymous: { enabled: false } } }],
    [{ clusterDNS: ['172.16.0.10'] }],
    [{ evictionPressureTransitionPeriod: '1m' }],
    [{ evictionPressureTransitionPeriod: '60s' }],
  ])('%j', (fields) => expect(mergeConfigFields(text, fields)).toBe(text));
});

test.each([
  [{ maxPods: 200 }, 'maxPods: 200'],
  [{ maxPods: 0 }, 'maxPods: 0'],
  [{ serverTLSBootstrap: true }, 'serverTLSBootstrap: true'],
  [{ authentication: { anonymous: { enabled: true } } }, '    enabled: true'],
  [{ evictionPressureTransitionPeriod: '90s' }, 'evictionPressureTransitionPeriod: 90s'],
  [{ evictionHard: { 'memory.available': '5%' } }, '  memory.available: 5%'],
  [{ clusterDNS: ['172.16.0.10', '172.16.0.11'] }, '  - 172.16.0.11'],
])('mergeConfigFields sets %j and keeps the other fields', (fields, line) => {
  const after = mergeConfigFields(text, fields);
  expect(after.split('\n')).toContain(line);
  expect(after).toContain('clientCAFile: /etc/kubernetes/pki/ca.crt');
  expect(mergeConfigFields(after, fields)).toBe(after);
});
