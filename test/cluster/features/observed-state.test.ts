import { expect, test } from 'vitest';
import { clusterDefaults } from '../../../cluster/features/running-defaults.ts';
import { type ClusterVars, clusterVars } from '../../../cluster/vars.ts';
import { host } from '../../../entries/testing.ts';
import type { GuardContext } from '../../../lib/index.ts';
import { withDecidedVars } from '../../../lib/play/decided-vars.ts';
import { findProbeName } from '../../../lib/script/sections.ts';
import { probeFileTree } from '../../support/probe-file-tree.ts';

type Files = Readonly<Record<string, string>>;

/** Returns the decided vars of the only control-plane node, which has these files and no API server that answers. */
async function decide(files: Files) {
  const vars = clusterVars.parse({ versions: { kubernetes: '1.36.4' } });
  const hosts = [{ ...host('cp1', '192.0.2.9', 'controlPlane'), vars }];
  const withAbsolutePaths = (out: Buffer): Buffer => Buffer.from(out.toString().replaceAll(/^path /gm, 'path /'));
  const read: GuardContext<ClusterVars>['read'] = async (_, probe) =>
    ['observation', 'encryption-state'].includes(findProbeName(probe.script) ?? '')
      ? probeFileTree({ script: probe.script, parse: (out) => probe.parse(withAbsolutePaths(out)) }, files)
      : undefined;
  const [decided] = withDecidedVars(hosts, await clusterDefaults.observe({ hosts, read }));
  return { encryption: decided?.vars.security?.encryption, encapsulation: decided?.vars.calico.encapsulation };
}

const withoutKubeletConf: Files = {
  'etc/kubernetes/admin.conf': '',
  'etc/kubernetes/manifests/kube-apiserver.yaml': '',
  'etc/kubernetes/pki/ca.crt': '',
  'var/lib/kubelet/kubeadm-flags.env': '',
  'var/lib/kubelet/pki/kubelet-client-current.pem': '',
};

test('a node that has lost its kubelet.conf keeps what it has, also without data of etcd', async () => {
  expect(await decide(withoutKubeletConf)).toEqual({ encryption: undefined, encapsulation: undefined });
});

test('a node whose init has failed is new, although its stacked etcd has data', async () => {
  const files = {
    ...withoutKubeletConf,
    'etc/kubernetes/kubelet.conf': '',
    'etc/kubernetes/konverge/init.unfinished': '',
    'var/lib/etcd/member/wal/0.wal': '',
  };
  expect(await decide(files)).toEqual({ encryption: true, encapsulation: 'vxlan' });
});
