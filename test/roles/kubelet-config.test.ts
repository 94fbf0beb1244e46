import { expect, test } from 'vitest';
import { withFlags } from '../../roles/kubelet-config/flags.ts';

const text =
  'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///run/containerd/containerd.sock --node-ip=10.0.0.11"\n';

test.each<[string, Readonly<Record<string, string>>, string]>([
  ['no flags', {}, text],
  ['a flag that is already set', { 'node-ip': '10.0.0.11' }, text],
  ['a new flag', { v: '4' }, text.replace('11"', '11 --v=4"')],
  ['a changed value', { 'node-ip': '10.0.0.12' }, text.replace('11"', '12"')],
  ['a value with =', { 'node-labels': 'a=b,c=d' }, text.replace('11"', '11 --node-labels=a=b,c=d"')],
])('withFlags applies %s idempotently', (_, flags, expected) => {
  expect(withFlags(text, flags)).toBe(expected);
  expect(withFlags(expected, flags)).toBe(expected);
});

test.each(['', 'KUBELET_KUBEADM_ARGS=""\n'])('withFlags adds a flag to the empty file %j', (empty) => {
  expect(withFlags(empty, { v: '4' })).toBe('KUBELET_KUBEADM_ARGS="--v=4"\n');
});
