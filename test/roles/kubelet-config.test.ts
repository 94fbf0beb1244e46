import { expect, test } from 'vitest';
import { withFlags } from '../../roles/kubelet-config/flags.ts';

const text =
  'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///run/containerd/containerd.sock --node-ip=10.0.0.11"\n';

test.each<[string, Readonly<Record<string, string>>, string]>([
  ['nothing', {}, text],
  ['what is there', { 'node-ip': '10.0.0.11' }, text],
  ['one more', { v: '4' }, text.replace('11"', '11 --v=4"')],
  ['another value', { 'node-ip': '10.0.0.12' }, text.replace('11"', '12"')],
  ['a value with =', { 'node-labels': 'a=b,c=d' }, text.replace('11"', '11 --node-labels=a=b,c=d"')],
])('%s', (_, flags, wished) => {
  expect(withFlags(text, flags)).toBe(wished);
  expect(withFlags(wished, flags)).toBe(wished);
});

test.each(['', 'KUBELET_KUBEADM_ARGS=""\n'])('from %j', (empty) => {
  expect(withFlags(empty, { v: '4' })).toBe('KUBELET_KUBEADM_ARGS="--v=4"\n');
});
