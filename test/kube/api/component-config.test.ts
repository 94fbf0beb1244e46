import { describe, expect, test } from 'vitest';
import {
  commonFields,
  isSameStoredConfig,
  mergeConfigFields,
  parseDuration,
  removeConfigFields,
} from '../../../kube/api/component-config.ts';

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

test.each<[string, Record<string, unknown>, string]>([
  ['a field with that value', { maxPods: 50 }, 'kubeReserved:\n  cpu: 100m\nsyncFrequency: 1m0s\n'],
  ['an equivalent duration', { syncFrequency: '1m' }, 'maxPods: 50\nkubeReserved:\n  cpu: 100m\n'],
  ['a nested field', { kubeReserved: { cpu: '100m' } }, 'maxPods: 50\nkubeReserved: {}\nsyncFrequency: 1m0s\n'],
])('removeConfigFields deletes %s', (_, fields, expected) => {
  const stored = 'maxPods: 50\nkubeReserved:\n  cpu: 100m\nsyncFrequency: 1m0s\n';
  expect(removeConfigFields(stored, fields)).toBe(expected);
  expect(removeConfigFields(stored, { maxPods: 60, absent: { a: 1 } })).toBe(stored);
});

test('commonFields keeps what all configurations agree on', () => {
  const configurations: Parameters<typeof commonFields>[0] = [
    { a: 1, b: [1], c: { d: '1m', e: 1 }, f: { g: 1 } },
    { a: 1, b: [1, 2], c: { d: '60s' }, f: { g: 2 } },
  ];
  expect(commonFields(configurations)).toEqual({ a: 1, c: { d: '1m' } });
  expect(commonFields([])).toEqual({});
});

test.each([
  ['0', 0],
  ['1h30m', 5_400_000],
  ['-1.5s', -1_500],
  ['.5s', 500],
  ['2000us', 2],
  ['30', undefined],
  ['1d', undefined],
  ['1s ', undefined],
  ['', undefined],
])('parseDuration(%j) is %s ms', (value, expected) => {
  expect(parseDuration(value)).toBe(expected);
});

test.each([
  ['readOnlyPort: 0', true],
  ['readOnlyPort: 10255', false],
  ['failSwapOn: false', false],
])('a stored kubelet configuration is the same without %s: %s', (field, isSame) => {
  expect(isSameStoredConfig(`maxPods: 7\n${field}\n`, 'maxPods: 7\n')).toBe(isSame);
});
