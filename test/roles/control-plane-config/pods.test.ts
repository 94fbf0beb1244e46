import { describe, expect, test } from 'vitest';
import { keepBootstrapFlags, podChanges } from '../../../roles/control-plane-config/pods.ts';

// Written by kubeadm 1.32; the probes are omitted.
const manifest = (flags: readonly string[], { image = 'kube-apiserver:v1.32.3', volumes = '', mounts = '' } = {}) => `
apiVersion: v1
kind: Pod
metadata:
  annotations:
    kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: 10.0.0.11:6443
  creationTimestamp: null
  name: kube-apiserver
  namespace: kube-system
spec:
  containers:
  - command:
    - kube-apiserver
${flags.map((flag) => `    - ${flag}`).join('\n')}
    image: ${image}
    name: kube-apiserver
    resources:
      requests:
        cpu: 250m
    volumeMounts:
    - mountPath: /etc/ssl/certs
      name: ca-certs
      readOnly: true
${mounts}
  hostNetwork: true
  priorityClassName: system-node-critical
  volumes:
  - hostPath:
      path: /etc/ssl/certs
      type: DirectoryOrCreate
    name: ca-certs
${volumes}
status: {}
`;
const defaults = ['--allow-privileged=true', '--secure-port=6443'];
const original = manifest(defaults);
const audit = {
  mounts: '    - mountPath: /audit\n      name: audit',
  volumes: '  - hostPath:\n      path: /var/log/audit\n    name: audit',
};
const caDir = {
  mounts: '    - mountPath: /usr/share/ca-certificates\n      name: shared\n      readOnly: true',
  volumes: '  - hostPath:\n      path: /usr/share/ca-certificates\n    name: shared',
};

describe('podChanges', () => {
  test.each<[string, string, readonly object[]]>([
    ['is empty for the same manifest', original, []],
    ['ignores the order of flags', manifest(defaults.toReversed()), []],
    ['ignores annotations', original.replace('  creationTimestamp: null', '    konverge/certificates: "2026"'), []],
    [
      'ignores the startup probe',
      original.replace('    volumeMounts:', '    startupProbe: {failureThreshold: 24}\n    volumeMounts:'),
      [],
    ],
    ['ignores the CA directories of the host', manifest(defaults, caDir), []],
    ['reports an added flag', manifest([...defaults, '--profiling=false']), [{ path: '--profiling', to: 'false' }]],
    ['reports a removed flag', manifest(defaults.slice(0, 1)), [{ path: '--secure-port', from: '6443' }]],
    [
      'reports a flag without a value as true',
      manifest([...defaults, '--profiling']),
      [{ path: '--profiling', to: 'true' }],
    ],
    [
      'keeps = in a value',
      manifest([...defaults, '--feature-gates=A=true,B=false']),
      [{ path: '--feature-gates', to: 'A=true,B=false' }],
    ],
    [
      'joins the values of a repeated flag',
      manifest([...defaults, '--service-account-issuer=a', '--service-account-issuer=b']),
      [{ path: '--service-account-issuer', to: 'a and b' }],
    ],
    [
      'reports a changed image',
      manifest(defaults, { image: 'mirror/kube-apiserver:v1.32.3' }),
      [{ path: 'image', from: 'kube-apiserver:v1.32.3', to: 'mirror/kube-apiserver:v1.32.3' }],
    ],
    ['reports an added volume', manifest(defaults, audit), [{ path: 'volume audit', to: '/var/log/audit at /audit' }]],
    [
      'reports other fields as JSON',
      original.replace('cpu: 250m', 'cpu: 500m'),
      [{ path: 'resources', from: '{"requests":{"cpu":"250m"}}', to: '{"requests":{"cpu":"500m"}}' }],
    ],
  ])('%s', (_, desired, changes) => expect(podChanges(original, desired)).toEqual(changes));

  test('reports the flags of a missing manifest as added', () => {
    expect(podChanges('', original).find(({ path }) => path === '--secure-port')).toEqual({
      path: '--secure-port',
      to: '6443',
    });
  });
});

test('keepBootstrapFlags preserves the initial-cluster flags of an etcd member', () => {
  const current = manifest(['--initial-cluster=a=https://1:2380,b=https://2:2380', '--initial-cluster-state=existing']);
  const desired = manifest(['--initial-cluster=b=https://2:2380', '--quota-backend-bytes=8589934592']);
  expect(podChanges(current, desired)).toEqual([{ path: '--quota-backend-bytes', to: '8589934592' }]);
  const written = keepBootstrapFlags(desired, current);
  expect(written).toContain('--initial-cluster=a=https://1:2380,b=https://2:2380');
  expect(written).toContain('--initial-cluster-state=existing');
  expect(written).not.toContain('--initial-cluster=b=');
  expect(podChanges(written, desired)).toEqual([]);
});
