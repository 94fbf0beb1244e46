import { expect, test } from 'vitest';
import { calicoDefault } from '../../../cluster/features/network/plugins/calico-default.ts';
import { adminConf, kubeletClientFile } from '../../../kube/paths.ts';
import { loadFixture } from '../../support/inventory.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

test.each([
  ['is not ready', 22, 'the API server is not ready'],
  ['is silent', 28, 'the API server is not ready'],
  ['is ready', 0, 'kubectl was asked'],
  ["rejects the kubelet's certificate in the handshake", 35, 'kubectl was asked'],
])('the default of Calico with an API server that %s (curl and kubectl are stubs)', async (_, code, problem) => {
  const box = await sandbox();
  for (const path of [adminConf, kubeletClientFile]) await box.put(path, '');
  await box.stub('curl', `case "$*" in */readyz) exit ${code} ;; esac; exit 7`);
  await box.stub('kubectl', 'echo kubectl was asked >&2; exit 1');
  const { hosts } = await loadFixture();
  const probe = calicoDefault.probe(hosts[0]);
  const { stdout } = await runOn('dash', probe.script, box.environment);
  expect(probe.parse(stdout)).toEqual({ problem: expect.stringContaining(problem) });
});
