import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { copiesDir } from '../../../kube/kubeadm/drift.ts';
import { flagsFile } from '../../../kube/kubelet/files.ts';
import { caFile, kubeletConfig as configFile, kubeletConf } from '../../../kube/paths.ts';
import { sh } from '../../../lib/index.ts';
import { readDesiredConfig } from '../../../roles/kube-proxy-config/desired-config.ts';
import { kubeletConfig } from '../../../roles/kubelet-config/index.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { caPem } from '../../support/kubernetes-hosts.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

// The real kubeadm writes the node's files. systemctl is a stub, and so is the kubelet, which exits if a file has `broken`.

async function createNode(version = '1.34.3') {
  const node = await sandboxHost({ folders: ['/var/cache'] });
  const { kubernetes } = await installClusterPrograms();
  await node.box.stub(
    'kubeadm',
    `echo run >>"$MEMORY/kubeadm"; exec ${join(kubernetes, '..', version, 'kubeadm')} "$@"`,
  );
  await node.box.stub(
    'curl',
    `if grep -q broken ${configFile}; then : >"$MEMORY/fail-is-active"; else rm -f "$MEMORY/fail-is-active"; fi; echo ok`,
  );
  const settings = clusterSettings({ version });
  const machine = { name: 'web1', address: '192.0.2.11' };
  await node.box.put('/etc/init.yaml', buildInitConfig({ settings, machine, controlPlanes: [machine] }));
  await node.box.put(kubeletConf, '');
  await node.shell(sh`kubeadm init phase kubelet-start --config /etc/init.yaml; rm "$MEMORY/log" "$MEMORY/kubeadm"`);
  // A joined worker has the CA's certificate, but not its key.
  await node.box.put(caFile, caPem);
  const { podSubnet, serviceSubnet } = settings;
  const apply = (vars: Parameters<typeof kubeletConfig>[0] = {}) =>
    node.hosts.run(kubeletConfig({ cluster: { version, podSubnet, serviceSubnet }, ...vars }), 'web1');
  const observe = async () => ({
    config: parse((await node.box.get(configFile)) ?? ''),
    flags: (await node.box.get(flagsFile))?.split(/[ "]/).toSorted(),
  });
  return { ...node, podSubnet, apply, observe, original: await observe() };
}

test.each(['1.29.4', '1.34.3'])('the files of kubeadm %s are no drift, and are restored', async (version) => {
  const node = await createNode(version);
  expect((await node.apply()).notes).toEqual([]);
  const kubeadmRuns = await node.log('kubeadm');
  await node.shell(sh`rm ${configFile} ${flagsFile}`);
  await expect(node.apply({ repairDrift: false })).rejects.toThrow(`${configFile} is missing`);
  expect(await node.actions()).toEqual([]);
  await node.apply();
  expect(await node.observe()).toEqual(node.original);
  expect(await node.actions()).toEqual(['restart']);
  expect(await node.log('kubeadm')).toBe(kubeadmRuns);
});

test('dropped settings are undone, and an earlier edit only with repairDrift', async () => {
  const node = await createNode();
  await node.shell(sh`echo 'maxPods: 7' >>${configFile}`);
  const edited = await node.observe();
  await expect(node.apply()).rejects.toThrow(/differs from the project in maxPods;.*kubeadm-drift/);
  await node.apply({ kubelet: { readOnlyPort: 10_255 }, kubeletExtraArgs: { v: '4' }, repairDrift: false });
  expect(await node.observe()).toMatchObject({
    config: { readOnlyPort: 10_255 },
    flags: expect.arrayContaining(['--v=4']),
  });
  expect((await node.apply({ repairDrift: false })).notes).toEqual([
    expect.stringContaining('differs from the project in maxPods;'),
  ]);
  expect(await node.observe()).toEqual(edited);
  await node.apply({ repairDrift: true });
  expect(await node.observe()).toEqual(node.original);
  expect(await node.shell(sh`cat ${copiesDir}/config.yaml.*`)).toContain('maxPods: 7');
  expect(await node.actions()).toHaveLength(3);
});

test.each(['has found the node clean', 'has preceded the join'])(
  'an edit is undone after a run that %s',
  async (when) => {
    const node = await createNode();
    const isNew = when.includes('join');
    if (isNew) await node.shell(sh`mv ${configFile} ${kubeletConf} /etc/`);
    await node.apply();
    if (isNew) await node.shell(sh`mv /etc/config.yaml ${configFile} && mv /etc/kubelet.conf ${kubeletConf}`);
    expect(await node.actions()).toEqual([]);

    await node.shell(sh`echo 'maxPods: 7' >>${configFile}`);
    await node.apply();
    expect(await node.observe()).toEqual(node.original);
  },
);

test('a kubelet whose settings cannot be read or restored fails its host', async () => {
  const node = await createNode();
  await node.shell(sh`echo '[' >${configFile}`);
  await expect(node.apply({ cluster: undefined, kubelet: { maxPods: 7 } })).rejects.toThrow('were not applied');
});

test('a kubelet that exits after its first health check is rolled back', async () => {
  const node = await createNode();
  await expect(node.apply({ kubelet: { tlsCertFile: '/broken' } })).rejects.toThrow('after a change of tlsCertFile');
  expect(await node.observe()).toEqual(node.original);
  await node.apply();
  expect(await node.actions()).toHaveLength(2);
});

test('if kubeadm fails, settings apply, and are undone once it works again', async () => {
  const node = await createNode();
  await node.shell(sh`p=$(command -v kubeadm); mv "$p" "$p.real"`);
  await node.box.stub('kubeadm', 'echo no space >&2; exit 1');
  expect((await node.apply({ kubelet: { maxPods: 7 } })).notes).toEqual([expect.stringContaining('no space')]);
  await node.apply();
  expect((await node.observe()).config.maxPods).toBe(7);
  await node.shell(sh`p=$(command -v kubeadm); mv "$p.real" "$p"`);
  await node.apply();
  expect(await node.observe()).toEqual(node.original);
});

test.each(['1.29.4', '1.34.3'])(
  'the kube-proxy of kubeadm %s is no drift, and gets a dropped field back',
  async (version) => {
    const { shell, run, podSubnet } = await createNode(version);
    const manifests = await shell(
      sh`rm ${caFile}; kubeadm init phase addon kube-proxy --print-manifest --kubernetes-version ${version} --pod-network-cidr ${podSubnet} --apiserver-advertise-address 192.0.2.11`,
    );
    const original = parse(manifests.split(/^---/m).find((text) => text.includes('kind: ConfigMap')) ?? '').data[
      'config.conf'
    ];
    let current = original;
    const apply = (fields: Record<string, unknown>) =>
      run(async (context) => {
        const { before, plan, after } = await readDesiredConfig(context, fields, { podSubnet });
        await context.ensure(before, after);
        expect(plan(current).drift).toEqual([]);
        current = plan(current).text;
      });
    await apply({ metricsBindAddress: '0.0.0.0:10249', conntrack: { maxPerCore: 0 }, featureGates: { A: true } });
    expect(current).toContain('0.0.0.0:10249');
    await apply({});
    expect(parse(current)).toEqual(parse(original));
  },
);
