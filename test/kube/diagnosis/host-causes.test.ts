import { expect, test } from 'vitest';
import { diagnoseHost } from '../../../kube/diagnosis/host-causes.ts';
import { findLogReason } from '../../../kube/diagnosis/log-reason.ts';

test.each([
  ['absent', '', 'control-plane-repair'],
  ['crashed', 'Error: unknown flag: --secure-prot', 'control-plane-repair'],
  ['crashed', 'error loading config file "/etc/kubernetes/scheduler.conf"', 'kubeadm-files'],
  ['crashed', 'open /etc/kubernetes/pki/apiserver.crt: no such file or directory', 'kubeadm-files'],
  ['crashed', 'open /etc/kubernetes/pki/ca.crt: no such file or directory', undefined],
] as const)('a pod that is %s with %j is repaired by the tag %s', (state, reason, tag) => {
  const fault = { program: 'kube-apiserver', state, reason, isPod: true, willFailAgain: true } as const;
  const causes = diagnoseHost('cp1', { faults: [fault], disks: [], hasJoined: true });
  expect(causes.map(({ command }) => command?.split(' ')[4])).toEqual([tag]);
});

test('an informational line is never quoted as a cause', () => {
  expect(
    findLogReason(['I0101 12:00:00.1 1 server.go:1] Version: v1.34.3', '{"level":"info","msg":"x"}']),
  ).toBeUndefined();
});
