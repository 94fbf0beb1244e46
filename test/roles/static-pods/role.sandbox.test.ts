import { expect, onTestFinished, test } from 'vitest';
import { fakeFacts, host, realHosts } from '../../../entries/testing.ts';
import { stopPodsAndUnmount } from '../../../kube/kubeadm/reset.ts';
import { oneShot } from '../../../kube/one-shot.ts';
import { noteRemainingAddress } from '../../../kube/static-pods/endpoint.ts';
import { startStaticPods, writeBeforeInit } from '../../../kube/static-pods/index.ts';
import { type Script, secret, sh, tasks } from '../../../lib/index.ts';
import { staticPods } from '../../../roles/static-pods/index.ts';
import { runOn, sessionOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';
import { kubeVipManifest, plainManifest } from '../../support/static-pod-manifests.ts';

const folder = '/etc/kubernetes/manifests';

/**
 * A stub of crictl and the kubelet. Each manifest has one running container, unless it contains `crashes`. It records each
 * list of files that it sees in the manifests directory.
 */
const crictl = `for word; do case $word in io.kubernetes.pod.name=*) name=\${word#*=} ;; esac; done
case $* in *' ps '*) ;; *) exit 0 ;; esac
echo $(ls -A ${folder}) >>"$MEMORY/seen"
for path in ${folder}/*; do
  if grep -qsE "name\\"?: ?\\"?\${name%-mn01}(\\"|$)" "$path" && ! grep -q crashes "$path"; then sha256sum <"$path"; fi
done`;

/** A stub of sleep that advances the clock of \`poll\`. */
const sleep = 'read -r now _ </proc/uptime; echo "$((${now%.*} + 60)).00 0" >/proc/uptime';

async function createNode(shell: (typeof shells)[number]) {
  const box = await sandbox({ mounted: { '/proc/uptime': '1.00 0\n' } });
  onTestFinished(box.end);
  await box.stub('crictl', crictl);
  await box.stub('sleep', sleep);
  await box.stub('systemctl', 'echo active');
  await box.stub('kubectl', 'echo asked >>"$MEMORY/endpoint"');
  await box.stub('ip', ':');
  const run = async (script: Script) => (await runOn(shell, script, box.environment)).stdout.toString();
  await run(sh`rm -f /etc/cni/net.d/*; mkdir -p ${folder} && cd /etc/kubernetes && touch admin.conf kubelet.conf`);
  const view = host('mn01', '10.0.0.1', 'controlPlane');
  const hosts = realHosts([view], async () => ({
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session: sessionOn(shell, box.environment),
    facts: fakeFacts(view),
  }));
  async function site(pods: Parameters<typeof startStaticPods>[1]['staticPods'], vars = {}, check = false) {
    const result = await hosts.run(staticPods({ endpoint: '10.0.0.9', staticPods: pods, ...vars }), 'mn01', { check });
    expect(JSON.stringify(result)).not.toContain('sesame');
    return result.appliedChanges.flatMap(({ name }) => /^static-pod (.*)/.exec(name)?.[1] ?? []);
  }
  const manifest = (name: string) => run(sh`cat ${folder}/${name}`);
  const files = async () =>
    (await run(sh`cd /etc/kubernetes && find manifests konverge static-pod.* -type f | sort`)).trim().split('\n');
  const seen = async () => (await run(sh`uniq "$MEMORY/seen"; rm -f "$MEMORY/seen"`)).split('\n').slice(0, -1);
  return { box, hosts, run, site, manifest, files, seen };
}

const vip = kubeVipManifest({ bgp_peerpass: 'sesame' });
const ownFiles = ['konverge/static-pods/vip.yaml', 'manifests/vip.yaml'];

test.each(shells)('a pod is written, changed, rolled back and removed, beside a foreign one (%s)', async (shell) => {
  const { run, site, manifest, files, seen } = await createNode(shell);
  await run(sh`printf %s ${plainManifest()} >${folder}/agent.yaml`);
  expect(await site({ 'vip.yaml': vip }, {}, true)).toEqual(['vip.yaml']);
  expect(await files()).toEqual(['manifests/agent.yaml']);
  expect(await site({ 'vip.yaml': vip })).toEqual(['vip.yaml']);
  expect(await site({ 'vip.yaml': secret(vip) })).toEqual([]);
  expect(await run(sh`stat -c %a ${folder}/vip.yaml`)).toBe('600\n');
  await seen();

  const changed = kubeVipManifest({ port: '6443' });
  expect(await site({ 'vip.yaml': changed })).toEqual(['vip.yaml']);
  expect(await seen()).toEqual(['agent.yaml', 'agent.yaml vip.yaml']);

  const crashing = kubeVipManifest({ mode: 'crashes' });
  await expect(site({ 'vip.yaml': crashing })).rejects.toThrow('its previous manifest was restored');
  expect(await manifest('vip.yaml')).toBe(changed);
  expect(await files()).toEqual([...ownFiles, 'manifests/agent.yaml'].toSorted());

  expect(await site({})).toEqual(['vip.yaml']);
  expect(await site({})).toEqual([]);
  await expect(site({ 'vip.yaml': crashing })).rejects.toThrow('its manifest was removed');
  expect(await files()).toEqual(['manifests/agent.yaml']);
});

const [shell = 'dash'] = shells;

test('an existing manifest is taken over without a restart, and a second file for its pod is refused', async () => {
  const { run, site, seen } = await createNode(shell);
  await run(sh`printf %s ${vip} >${folder}/vip.yaml`);
  await expect(site({ 'other.yaml': vip })).rejects.toThrow('vip.yaml already has the static pod kube-system/kube-vip');
  await expect(site({ 'vip.yaml': vip.replace(' path: /etc/kubernetes/', '$&super-') })).rejects.toThrow(
    'does not have',
  );
  expect(await site({ 'vip.yaml': vip })).toEqual(['vip.yaml']);
  expect(await site({ 'vip.yaml': `# comment\n${vip}` })).toEqual(['vip.yaml']);
  expect(await site({ 'vip.yaml': `# comment\n${vip}` })).toEqual([]);
  expect(await seen()).toEqual([]);
});

test('a change that was interrupted after the old pod stopped is finished', async () => {
  const { run, site, files } = await createNode(shell);
  await site({ 'vip.yaml': vip });
  await run(
    sh`cd /etc/kubernetes && mv manifests/vip.yaml static-pod.vip.yaml.before && echo unfinished >konverge/static-pods/vip.yaml`,
  );
  expect(await site({ 'vip.yaml': vip })).toEqual(['vip.yaml']);
  expect(await files()).toEqual(ownFiles);
});

test('the last pod that serves the endpoint can be renamed, but not removed', async () => {
  const { run, site } = await createNode(shell);
  const external = { endpointMode: 'external' };
  await site({ 'old.yaml': vip }, external);
  expect(await site({ 'vip.yaml': vip }, external)).toEqual(['old.yaml', 'vip.yaml']);
  expect(await run(sh`cat "$MEMORY/endpoint"`)).toContain('asked');
  await expect(site({}, external)).rejects.toThrow('serves the endpoint 10.0.0.9, and no other node would run it');
});

test('a pod that needs the pod network is not awaited until the node has one', async () => {
  const { run, site } = await createNode(shell);
  const crashing = (name: string) => ({ 'agent.yaml': `${plainManifest(name)}# crashes\n` });
  expect(await site(crashing('first'))).toEqual(['agent.yaml']);
  await run(sh`mkdir -p /etc/cni/net.d && touch /etc/cni/net.d/10-plugin.conflist`);
  expect(await site(crashing('first'))).toEqual([]);
  await expect(site(crashing('second'))).rejects.toThrow('did not start');
});

test('during kubeadm init the pod mounts super-admin.conf, and afterwards it is as in the vars', async () => {
  const { run, hosts, site, manifest, files } = await createNode(shell);
  const settings = { staticPods: { 'vip.yaml': vip, 'agent.yaml': plainManifest() } };
  await run(sh`rm /etc/kubernetes/*.conf`);
  expect(await site(settings.staticPods)).toEqual([]);
  await hosts.run(
    tasks('before', (context) => writeBeforeInit(context, settings)),
    'mn01',
  );
  expect(await files()).toEqual(ownFiles);
  expect(JSON.parse(await manifest('vip.yaml')).spec).toMatchObject({
    volumes: [{ hostPath: { path: '/etc/kubernetes/super-admin.conf' } }],
    containers: [{ volumeMounts: [{ mountPath: '/etc/kubernetes/admin.conf' }] }],
  });
  await run(sh`cd /etc/kubernetes && touch admin.conf super-admin.conf kubelet.conf`);
  await hosts.run(
    tasks('after', (context) => startStaticPods(context, settings)),
    'mn01',
  );
  expect([await manifest('vip.yaml'), await manifest('agent.yaml')]).toEqual([vip, plainManifest()]);
  expect(await site(settings.staticPods)).toEqual([]);
});

/** A stub of crictl with a workload, etcd, and two other static pods. Each container has the name of its pod. */
const crictlWithPods = `shift 2
for last; do :; done
case $1 in
  pods) printf '%s\\n' web etcd vip slow ;;
  inspectp) [ "$last" = web ] && source=api || source=file
    printf '{\\n  "component": "%s",\\n  "kubernetes.io/config.source": "%s"\\n}\\n' "$last" "$source" ;;
  ps) echo "$last" ;;
  inspect) [ "$last" = vip ] || echo '  "io.kubernetes.pod.terminationGracePeriod": "900",' ;;
  stop | stopp) echo "$*" >>"$MEMORY/calls" ;;
esac`;

test.each(shells)(
  'a reset gives other static pods their grace period, and notes a remaining address (%s)',
  async (each) => {
    const { box, hosts, run } = await createNode(each);
    await box.stub('crictl', crictlWithPods);
    await box.stub('systemctl', 'echo "$*" >>"$MEMORY/calls"');
    await box.stub('pgrep', 'exit 1');
    await box.stub('ip', 'echo "2: eth0    inet 10.0.0.9/32 scope global eth0"');
    const step = tasks('reset', async (context) => {
      await context.ensure(
        oneShot('test', 'stop', [{ path: 'stop' }], (writer) => stopPodsAndUnmount(writer, [folder])),
      );
      const endpoint = { endpoint: '10.0.0.9', endpointPort: 6443, controlPlaneGroup: 'controlPlane' };
      await noteRemainingAddress(context, { ...endpoint, endpointMode: 'external' });
    });
    const { notes } = await hosts.run(step, 'mn01');
    const calls = (await run(sh`cat "$MEMORY/calls"`)).trim().split('\n');
    expect([calls[0], ...calls.slice(1, 3).toSorted(), calls[3]]).toEqual([
      'stop kubelet',
      'stop --timeout 30 vip',
      'stop --timeout 300 slow',
      'stopp web',
    ]);
    expect(notes.join()).toContain('ip address del 10.0.0.9/32 dev eth0');
  },
);
