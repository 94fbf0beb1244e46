import assert from 'node:assert';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { installedAuthorities, newFilesGenerated, oldFilesKept } from '../../../commands/rotate-ca/files.ts';
import { findPkiFaults } from '../../../kube/certificates/comparison.ts';
import { reissueCertificates } from '../../../kube/certificates/issue.ts';
import { listLeaves, pkiProbe } from '../../../kube/certificates/pki.ts';
import { convergeFiles } from '../../../kube/drift/files.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { kubeletClientFile, kubeletConf, pkiDir } from '../../../kube/paths.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { condaEnvironment } from '../../support/conda.ts';
import { kubeadmNode } from './node.ts';

const repair = { repairDrift: true };
const leaves = listLeaves('stacked').map(({ name }) => name);
const newKey = sh`openssl ecparam -name prime256v1 -genkey -out`;

/** A node with the files of the real kubeadm, which has RSA keys by default. */
async function createNode(algorithm = 'ECDSA-P256') {
  const settings = clusterSettings({ version: '1.34.3', endpoint: '127.0.0.1' });
  const node = await kubeadmNode(settings.version);
  const config = buildInitConfig({ settings, machine: { name: 'cp1', address: '127.0.0.1' }, controlPlanes: [] });
  const withAlgorithm = config.replace('clusterName:', `encryptionAlgorithm: ${algorithm}\n$&`);

  for (const path of [kubeletClientFile, '/var/lib/kubelet/kubeadm-flags.env']) await node.box.put(path, 'stub');
  await node.box.put('/etc/config', withAlgorithm);
  await node.shell(sh`kubeadm init phase certs all --config /etc/config &&
kubeadm init phase kubeconfig all --config /etc/config --kubeconfig-dir /etc/kubernetes`);

  const converge = (vars = {}, check = false) =>
    node.run((context) => convergeFiles(context, { ...settings, ...vars }), check);
  await converge(repair);
  await node.box.put('/etc/calls', '');

  return {
    ...node,
    converge,
    config: withAlgorithm,
    inPki: (script: Script) => node.shell(sh`cd ${pkiDir} && ${script}`),
  };
}

test('each certificate that cannot work is issued again, with a copy and one restart of the kubelet', async () => {
  const { converge, inPki } = await createNode();
  const printShared = sh`cat *ca.* etcd/ca.* sa.*`;
  const shared = await inPki(printShared);
  await inPki(sh`for name in ${leaves}; do ${newKey} "$name.key"; done; cp apiserver.key /etc/wrong.key`);

  await expect(converge({ repairDrift: false })).rejects.toThrow(
    new RegExp(leaves.map((name) => `${name}.key does not match`).join('.*')),
  );

  const { changes } = await converge({}, true);
  expect(changes.map((change) => /^kubeadm-certificate (.*): reissue/.exec(change)?.[1])).toEqual(leaves);
  expect((await converge()).changes).toEqual(changes);
  expect(await inPki(sh`cat /etc/calls`)).toBe('try-restart kubelet.service');
  expect(await converge(repair)).toMatchObject({ changes: [], notes: [] });

  expect(await inPki(printShared)).toBe(shared);
  expect(await inPki(sh`cmp /etc/wrong.key ../tmp/*/apiserver.key.* && stat -c %a ../tmp/*/*.key.* | uniq`)).toBe(
    '600',
  );
});

test('the only control-plane node keeps a peer certificate that lacks its address', async () => {
  const { converge, inPki } = await createNode();
  await inPki(sh`openssl req -new -key etcd/peer.key -subj /CN=cp1 |
  openssl x509 -req -CA etcd/ca.crt -CAkey etcd/ca.key -set_serial 1 -out etcd/peer.crt`);
  expect(await converge(repair)).toMatchObject({ changes: [], notes: [] });
});

test('a node with a wrong CA fails before any change', async () => {
  const { converge, inPki } = await createNode();
  await inPki(sh`for name in ca apiserver etcd/peer; do ${newKey} "$name.key"; done; rm ../admin.conf`);
  const printKept = sh`cat ca.* apiserver.* etcd/peer.* /etc/calls; ls ..`;
  await inPki(sh`mkdir -p ../tmp`);
  const kept = await inPki(printKept);

  await expect(converge()).rejects.toMatchObject({
    message: expect.stringContaining('ca.key does not match'),
    details: { id: 'kubeadm-key-differs', fix: expect.stringContaining('from a backup') },
  });
  expect(await inPki(printKept)).toBe(kept);
});

test('with an external CA, a healthy node passes, and a certificate that cannot work fails it', async () => {
  const { converge, inPki } = await createNode();
  await inPki(sh`rm ca.key front-proxy-ca.key etcd/ca.key`);
  expect((await converge()).changes).toEqual([]);

  await inPki(sh`${newKey} apiserver.key`);
  await expect(converge()).rejects.toMatchObject({
    details: { id: 'kubeadm-damage', fix: expect.stringContaining('from your CA') },
  });
});

test('even without its marker, no step of rotate-ca is a fault, while other nodes are still at the previous one', async () => {
  const { run, shell, config } = await createNode();
  const probe = pkiProbe('stacked');
  const read = async (name: string) => {
    const pki = probe.parse(Buffer.from(await shell(probe.script))) ?? assert.fail('not compared');
    return { ...pki, name, address: '127.0.0.1' };
  };
  const install = (...trust: Parameters<typeof installedAuthorities>) =>
    run(async ({ ensure }) => {
      await ensure(oldFilesKept, newFilesGenerated(config), installedAuthorities(...trust));
    });
  const reissue = (names: readonly string[]) =>
    shell(sh`{ ${reissueCertificates(names)}
} </etc/config`);
  const steps = {
    trust: () => install(['old', 'new']),
    sign: () => install(['new', 'old']),
    reissue: () => reissue(leaves.filter((name) => name !== 'apiserver')),
    serve: () => reissue(['apiserver']),
    drop: () => install(['new']),
  };

  const start = await read('start');
  let previous = start;
  for (const [name, step] of Object.entries(steps)) {
    await step();
    const nodes = [previous, await read(name)] as const;
    for (const node of nodes)
      expect({ step: name, ...findPkiFaults(node, nodes) }).toMatchObject({ step: name, shared: [], leaves: [] });
    previous = nodes[1];
  }
  expect(findPkiFaults(previous, [start, previous]).shared).toHaveLength(4);
});

test('the files of a cluster that konverge did not build have no fault, also behind a link as with Kubespray', async () => {
  const { box, shell } = await kubeadmNode('1.34.3');
  const probe = pkiProbe('stacked');
  await box.put(kubeletConf, '');

  async function addNode(name: string, address: string) {
    await shell(sh`cd /etc/kubernetes && mkdir -p ssl && ln -sfn ssl pki && rm -f ssl/apiserver* ssl/*-client.* ssl/etcd/[hps]* &&
kubeadm init phase certs all --kubernetes-version 1.34.3 --cert-dir "$PWD/ssl" --apiserver-advertise-address ${address}`);
    return { ...(probe.parse(Buffer.from(await shell(probe.script))) ?? assert.fail('not compared')), name, address };
  }
  const nodes = [await addNode('cp1', '192.0.2.1'), await addNode('cp2', '192.0.2.2')];

  for (const node of nodes)
    expect(findPkiFaults(node, nodes)).toMatchObject({ node: { layout: 'stacked' }, shared: [], leaves: [] });
});

test.each(['RSA-2048', 'ECDSA-P256'])('OpenSSL 1.1.1 reads the same from %s keys', async (algorithm) => {
  const { shell } = await createNode(algorithm);
  const { script } = pkiProbe('stacked');
  const useOld = sh`PATH=${join(condaEnvironment('openssl-1.1.1', ['openssl=1.1.1']), 'bin')}:$PATH`;

  expect(await shell(sh`${useOld}; openssl version`)).toContain('OpenSSL 1.1.1');
  const output = await shell(script);
  expect(output.match(/BEGIN PUBLIC KEY/g)).toHaveLength(12);
  expect(await shell(sh`${useOld}; ${script}`)).toBe(output);
});
