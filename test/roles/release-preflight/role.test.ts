import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { findBackupDefects } from '../../../kube/releases/index.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { releasePreflight } from '../../../roles/release-preflight/index.ts';
import { inventory, kubeadmStateOutput } from '../../support/kubernetes-hosts.ts';
import { probeName } from '../../support/named-probes.ts';

const running = (containerd: string, etcd: string): string =>
  formatSections({
    containerd: `containerd github.com/containerd/containerd/v2 v${containerd} abc\n`,
    etcd: `    image: registry.k8s.io/etcd:${etcd}-0\n`,
  });

/** Columns: case, Kubernetes, containerd, what mn01 runs, the result on the new host mn02. */
test.each([
  ['a new cluster with 1.34.1', '1.34.1', '2.0.11', '', /no etcdutl/],
  ['a new cluster with containerd 2.2.0', '1.35.8', '2.2.0', '', /cannot mount/],
  ['an upgrade to 1.34.0', '1.34.0', '2.0.11', running('2.0.11', '3.5.21'), /no etcdutl/],
  ['an upgrade to containerd 2.2.1', '1.35.8', '2.2.1', running('2.1.5', '3.6.6'), /cannot mount/],
  ['a cluster that runs both', '1.34.1', '2.2.1', running('2.2.1', '3.6.4'), /^accepted$/],
  ['an upgrade away from both', '1.34.2', '2.2.2', running('2.2.1', '3.6.4'), /^accepted$/],
])('%s', async (_, kubernetes, containerd, installed, expected) => {
  const hosts = fakeHosts({
    hosts: inventory,
    answer(name, script) {
      if (name !== 'mn01' || installed === '') return '';
      return probeName(script) === 'installed-releases' ? installed : kubeadmStateOutput.controlPlane;
    },
  });
  const excluded = [...findBackupDefects({ kubernetes, containerd, etcd: undefined })];
  expect(await hosts.run(releasePreflight({ excluded }), 'mn02').then(() => 'accepted', String)).toMatch(expected);
});
