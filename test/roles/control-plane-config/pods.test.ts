import { describe, expect, test } from 'vitest';
import { keepBootstrapFlags, podChanges } from '../../../roles/control-plane-config/pods.ts';

// As kubeadm 1.32 writes it, without its probes.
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
const usual = ['--allow-privileged=true', '--secure-port=6443'];
const had = manifest(usual);
const audit = {
  mounts: '    - mountPath: /audit\n      name: audit',
  volumes: '  - hostPath:\n      path: /var/log/audit\n    name: audit',
};
const share = {
  mounts: '    - mountPath: /usr/share/ca-certificates\n      name: shared\n      readOnly: true',
  volumes: '  - hostPath:\n      path: /usr/share/ca-certificates\n    name: shared',
};

describe('what differs is told a line each', () => {
  test.each<[string, string, readonly object[]]>([
    ['nothing', had, []],
    ['the order of flags', manifest(usual.toReversed()), []],
    ['a note on it', had.replace('  creationTimestamp: null', '    konverge/certificates: "2026"'), []],
    [
      'how long it may take to start',
      had.replace('    volumeMounts:', '    startupProbe: {failureThreshold: 24}\n    volumeMounts:'),
      [],
    ],
    ['a folder of authorities that the host has got', manifest(usual, share), []],
    ['a flag more', manifest([...usual, '--profiling=false']), [{ path: '--profiling', to: 'false' }]],
    ['a flag less', manifest(usual.slice(0, 1)), [{ path: '--secure-port', from: '6443' }]],
    ['a flag without a value', manifest([...usual, '--profiling']), [{ path: '--profiling', to: 'true' }]],
    [
      'a value with =',
      manifest([...usual, '--feature-gates=A=true,B=false']),
      [{ path: '--feature-gates', to: 'A=true,B=false' }],
    ],
    [
      'a flag twice',
      manifest([...usual, '--service-account-issuer=a', '--service-account-issuer=b']),
      [{ path: '--service-account-issuer', to: 'a and b' }],
    ],
    [
      'another image',
      manifest(usual, { image: 'mirror/kube-apiserver:v1.32.3' }),
      [{ path: 'image', from: 'kube-apiserver:v1.32.3', to: 'mirror/kube-apiserver:v1.32.3' }],
    ],
    ['a volume', manifest(usual, audit), [{ path: 'volume audit', to: '/var/log/audit at /audit' }]],
    [
      'anything else',
      had.replace('cpu: 250m', 'cpu: 500m'),
      [{ path: 'resources', from: '{"requests":{"cpu":"250m"}}', to: '{"requests":{"cpu":"500m"}}' }],
    ],
  ])('%s', (_, wished, changes) => expect(podChanges(had, wished)).toEqual(changes));

  test('a manifest that is missing', () => {
    expect(podChanges('', had).find(({ path }) => path === '--secure-port')).toEqual({
      path: '--secure-port',
      to: '6443',
    });
  });
});

test('a member of etcd keeps how it began', () => {
  const have = manifest(['--initial-cluster=a=https://1:2380,b=https://2:2380', '--initial-cluster-state=existing']);
  const wished = manifest(['--initial-cluster=b=https://2:2380', '--quota-backend-bytes=8589934592']);
  expect(podChanges(have, wished)).toEqual([{ path: '--quota-backend-bytes', to: '8589934592' }]);
  const written = keepBootstrapFlags(wished, have);
  expect(written).toContain('--initial-cluster=a=https://1:2380,b=https://2:2380');
  expect(written).toContain('--initial-cluster-state=existing');
  expect(written).not.toContain('--initial-cluster=b=');
  expect(podChanges(written, wished)).toEqual([]);
});
