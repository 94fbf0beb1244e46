import { readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { stopApiServer, stopOtherStaticPods } from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { servingCertificatesApproved } from '../../../kube/kubelet/serving-approval.ts';
import { listUnhealthyNames, recordUnhealthyPods } from '../../../kube/upgrade/unhealthy-pods.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { apiServerCertificate } from '../../../roles/control-plane-config/certificate.ts';
import { restartedKubelet, waitForNodeAndSystemPods } from '../../../roles/kubelet-upgrade/kubelet.ts';
import { localWriter, noPriorChanges, runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const api = { address: '127.0.0.1', port: 1 };

describe.each(shells)('%s', (shell) => {
  /** A host whose clock advances only when a script sleeps, by whole seconds. `kill` is logged, and sends no signal. */
  async function createHost(commands: Readonly<Record<string, string>>, otherPods: readonly string[] = []) {
    const root = await createFileTree({
      uptime: '0.00 0\n',
      log: '',
      'etc/kubernetes/manifests/etcd.yaml': '',
      ...Object.fromEntries(otherPods.map((pod) => [`etc/kubernetes/manifests/${pod}.yaml`, ''])),
      'etc/kubernetes/pki/ca.crt': '',
    });
    const readClock = `read -r now _ <${root}/uptime; now=\${now%.*}`;
    const all = {
      sleep: `case $1 in 0.*) set -- 1 ;; esac; echo "$((now + $1)).00 0" >${root}/uptime`,
      record: `echo "$now $*" >>${root}/log`,
      systemctl: 'record "$@"',
      journalctl: 'echo journal',
      ...commands,
    };
    const stubs = Object.entries(all).map(([name, body]) => [name, `${readClock}\n${body}`]);
    const environment = { path: [await stubCommands(Object.fromEntries(stubs))] };
    function adapt(script: Script): Script {
      const text = rebaseScript(root, script).text.replaceAll('/proc/uptime', `${root}/uptime`);
      return sh`kill() { record kill "$1"; }; eval ${text}`;
    }
    const writer = localWriter(shell, environment);
    const run: typeof writer.run = (script, options) => writer.run(adapt(script), options);
    return {
      writer: { ...writer, run },
      /** Returns the calls, each after its time in seconds. */
      log: () => readFile(`${root}/log`, 'utf8'),
      exitCode: async (script: Script) => (await runOn(shell, adapt(script), environment)).code,
    };
  }

  test.each([
    ['exits in time', 20, 0, ''],
    ['is killed 32 s after it has closed its port', 40, 0, '37 kill -KILL\n'],
    ['survives', 1000, 1, '37 kill -KILL\n'],
  ])('an API server that %s', async (_, exitsAt, code, killed) => {
    const host = await createHost({ curl: '[ $now -lt 5 ] || exit 7', pgrep: `[ $now -lt ${exitsAt} ] && echo 42` });
    expect(await host.exitCode(stopApiServer(api))).toBe(code);
    expect(await host.log()).toBe(`0 stop kubelet.service\n0 kill -TERM\n${killed}`);
  });

  test.each([
    [3, 3],
    [1000, 32],
  ])('the wait for an etcd that exits after %i s takes %i s', async (exitsAt, seconds) => {
    const host = await createHost({ pgrep: `[ $now -lt ${exitsAt} ] && echo 42` });
    await host.exitCode(sh`${stopOtherStaticPods}; record end`);
    expect(await host.log()).toBe(`0 kill -TERM\n${seconds} end\n`);
  });

  test('the scheduler and the controller manager stop together with etcd', async () => {
    const host = await createHost({ pgrep: '[ $now -lt 3 ] && echo 42' }, [
      'kube-scheduler',
      'kube-controller-manager',
    ]);
    expect(await host.exitCode(sh`${stopOtherStaticPods}; record end`)).toBe(0);
    expect(await host.log()).toBe('0 kill -TERM\n0 kill -TERM\n0 kill -TERM\n3 end\n');
  });

  test.each([
    ['a Ready pod and a finished one', 'coredns-1=True=Running job-1=False=Succeeded', true, 0],
    ['pods that a shutdown has ended', 'coredns-1=False=Failed=ReplicaSet debug==Failed=', false, 0],
    ['a failed pod of a DaemonSet', 'kube-proxy-1=False=Failed=DaemonSet', false, 1],
    ['a failed static pod', 'kube-vip-mn01=False=Failed=Node', true, 1],
    ['a static pod that passes its health check', 'kube-controller-manager-mn01=False=Running', true, 0],
    ['that pod on another node', 'kube-controller-manager-mn01=False=Running', false, 1],
    ['a static pod that fails its health check', 'kube-scheduler-mn01=False=Running', true, 1],
    [
      "another party's pods that were already unhealthy",
      'agent-abcde=False=Running vendor-5d4-bcdfg==Pending',
      false,
      0,
    ],
    ['another pod of that DaemonSet', 'agent-bcdfg=False=Running', false, 1],
    ['any other pod that is not Ready', 'kube-controller-manager-mn01=True=Running kube-proxy-1==Pending', true, 1],
  ])('the wait for a Node and its pods, with %s', async (_, pods, isOwnNode, waits) => {
    const host = await createHost({
      kubectl: `case $* in *'get node'*) echo 'mn01|True|10.0.0.1|v1.34.3|' ;; *) printf '%s\\n' ${pods} ;; esac`,
      curl: 'case $* in *:10257/healthz) ;; *) exit 7 ;; esac',
    });
    recordUnhealthyPods([
      { name: 'agent-abcde', node: 'mn01', owner: 'DaemonSet/agent' },
      { name: 'agent-bcdfg', node: 'wn01', owner: 'DaemonSet/agent' },
      { name: 'vendor-5d4-zzzzz', node: 'wn01', owner: 'ReplicaSet/vendor-5d4' },
    ]);
    const gate = waitForNodeAndSystemPods('mn01', '1.34.3', api, isOwnNode, listUnhealthyNames('mn01'));
    const state = gate.probe.parse((await host.writer.run(gate.probe.script, { what: 'probe' })).stdout);
    expect(gate.diff(state, noPriorChanges)).toHaveLength(waits);
  });

  test('a kubelet that does not start fails with the reason and its journal', async () => {
    const { writer } = await createHost({ systemctl: '[ "$1" != show ] || echo 0' });
    const applied = restartedKubelet('wn01', '1.33.4').apply(writer, { satisfied: false }, noPriorChanges);
    await expect(applied).rejects.toMatchObject({
      details: { said: expect.stringContaining('the kubelet is not running\njournal') },
    });
  });

  test('the approval waits for the serving certificates, and names the nodes that get none', async () => {
    const approve = async (curl: string) => {
      const { writer } = await createHost({ kubectl: '', curl });
      await servingCertificatesApproved([{ name: 'wn01', address: '127.0.0.1' }], api).apply(
        writer,
        { unsigned: ['wn01'], requests: [] },
        noPriorChanges,
      );
    };
    await expect(approve('[ $now -ge 6 ]')).resolves.toBeUndefined();
    await expect(approve('sleep 100; exit 60')).rejects.toMatchObject({
      details: { said: expect.stringContaining('without a signed serving certificate: wn01') },
    });
  });

  test('a reissued certificate must be served', async () => {
    const reissue = async (servedAt: number) => {
      const { writer } = await createHost({
        kubeadm: 'echo new | tee "${6%/*}/apiserver.key" >"${6%/*}/apiserver.crt"',
        openssl: `if [ "$1" = x509 ]; then cat; elif [ $now -ge ${servedAt} ]; then echo new; else sleep 20; fi`,
      });
      await apiServerCertificate([], '', api).apply(writer, '', noPriorChanges);
    };
    await expect(reissue(60)).resolves.toBeUndefined();
    await expect(reissue(1000)).rejects.toMatchObject({
      details: { said: expect.stringContaining('still serves the old certificate') },
    });
  });
});
